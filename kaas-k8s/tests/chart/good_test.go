package chart

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/pod-security-admission/api"
	"k8s.io/pod-security-admission/policy"
)

func TestGoodValues(t *testing.T) {
	eachSampledFile(t, "good", func(t *testing.T, file string) {
		found := parse(t, rendered(t, file))
		for _, comment := range comments(t, file, "expect") {
			found.check(t, comment)
		}
		checkPods(t, found)
	})
}

// Argo CD renders the chart repeatedly, and takes each difference for a change.
func TestRenderingIsRepeatable(t *testing.T) {
	eachSampledFile(t, "good", func(t *testing.T, file string) {
		if again, _, _ := template(t, file); again != rendered(t, file) {
			t.Error("two renderings of the same values differ")
		}
	})
}

// checkPods tells what holds whatever the values are.
func checkPods(t *testing.T, found resources) {
	t.Helper()
	var brokers appsv1.StatefulSet
	var test corev1.Pod
	found.read(t, "StatefulSet/kaas", &brokers)
	found.read(t, "Pod/kaas-test", &test)
	checkRestricted(t, "broker", &brokers.Spec.Template.ObjectMeta, &brokers.Spec.Template.Spec)
	checkRestricted(t, "test", &test.ObjectMeta, &test.Spec)
	checkUnique(t, brokers.Spec.Template.Spec.Containers[0])
	others := map[string]labels.Set{"helm test": test.Labels}
	for key, pod := range jobPods(t, found) {
		checkRestricted(t, key, &pod.ObjectMeta, &pod.Spec)
		checkMounts(t, key, &pod.Spec)
		// A pod with another SELinux level or fsGroup would relabel the volume, and lock the brokers out.
		if !reflect.DeepEqual(pod.Spec.SecurityContext, brokers.Spec.Template.Spec.SecurityContext) {
			t.Errorf("%s lacks the brokers' security context", key)
		}
		others[key] = pod.Labels
	}
	if _, ok := found["Deployment/kaas-operator"]; ok {
		var operator appsv1.Deployment
		found.read(t, "Deployment/kaas-operator", &operator)
		pod := operator.Spec.Template
		checkRestricted(t, "operator", &pod.ObjectMeta, &pod.Spec)
		others["the operator"] = pod.Labels
	}

	selectors := map[string]map[string]string{"StatefulSet/kaas": brokers.Spec.Selector.MatchLabels}
	for _, key := range []string{"Service/kaas-bootstrap", "Service/kaas-brokers"} {
		var service corev1.Service
		found.read(t, key, &service)
		selectors[key] = service.Spec.Selector
	}
	if _, ok := found["PodDisruptionBudget/kaas"]; ok {
		var budget policyv1.PodDisruptionBudget
		found.read(t, "PodDisruptionBudget/kaas", &budget)
		selectors["PodDisruptionBudget/kaas"] = budget.Spec.Selector.MatchLabels
	}
	for key, selector := range selectors {
		if !labels.SelectorFromSet(selector).Matches(labels.Set(brokers.Spec.Template.Labels)) {
			t.Errorf("%s does not select brokers", key)
		}
		for name, other := range others {
			if labels.SelectorFromSet(selector).Matches(other) {
				t.Errorf("%s selects the pod of %s", key, name)
			}
		}
	}
}

// jobPods returns the pods of all Jobs and CronJobs.
func jobPods(t *testing.T, found resources) map[string]corev1.PodTemplateSpec {
	t.Helper()
	pods := map[string]corev1.PodTemplateSpec{}
	for key := range found {
		switch kind, _, _ := strings.Cut(key, "/"); kind {
		case "Job":
			var job batchv1.Job
			found.read(t, key, &job)
			pods[key] = job.Spec.Template
		case "CronJob":
			var job batchv1.CronJob
			found.read(t, key, &job)
			pods[key] = job.Spec.JobTemplate.Spec.Template
		}
	}
	return pods
}

func checkMounts(t *testing.T, name string, spec *corev1.PodSpec) {
	t.Helper()
	volumes := map[string]int{}
	for _, volume := range spec.Volumes {
		volumes[volume.Name]++
	}
	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		for _, mount := range c.VolumeMounts {
			if volumes[mount.Name] != 1 {
				t.Errorf("%s has %d volumes %s for the container %s", name, volumes[mount.Name], mount.Name, c.Name)
			}
		}
	}
}

// checkRestricted asks the code that enforces Pod Security in the API server, and checks that the
// containers have requests.
func checkRestricted(t *testing.T, name string, meta *metav1.ObjectMeta, spec *corev1.PodSpec) {
	t.Helper()
	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		own := name == "broker" && c.Name != "kaas" // of broker.initContainers
		if requests := c.Resources.Requests; !own && (requests.Cpu().IsZero() || requests.Memory().IsZero()) {
			t.Errorf("a ResourceQuota on requests refuses the container %s of the %s pod", c.Name, name)
		}
	}
	evaluator, err := policy.NewEvaluator(policy.DefaultChecks(), nil)
	if err != nil {
		t.Fatal(err)
	}
	level := api.LevelVersion{Level: api.LevelRestricted, Version: api.LatestVersion()}
	if result := policy.AggregateCheckResults(evaluator.EvaluatePod(level, meta, spec)); !result.Allowed {
		t.Errorf("the %s pod is refused in a restricted namespace: %s", name, result.ForbiddenDetail())
	}
}

// checkUnique looks for what a server-side apply refuses, as Helm 4 does it, and a client-side one
// does not.
func checkUnique(t *testing.T, container corev1.Container) {
	t.Helper()
	seen := map[any]bool{}
	for _, variable := range container.Env {
		if seen[variable.Name] {
			t.Errorf("variable %s is set twice", variable.Name)
		}
		seen[variable.Name] = true
	}
	for _, port := range container.Ports {
		if seen[port.ContainerPort] || seen[port.Name] {
			t.Errorf("port %s %d is there twice", port.Name, port.ContainerPort)
		}
		seen[port.ContainerPort], seen[port.Name] = true, true
	}
}
