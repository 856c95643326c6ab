package chart

import (
	"regexp"
	"strings"
	"testing"
	text "text/template"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// resources are the rendered ones by KIND/NAME, as YAML.
type resources map[string]string

var separator = regexp.MustCompile(`(?m)^---\s*$`)

// parse splits helm's output. A resource with an unknown field, or two of one name, end the test.
func parse(t *testing.T, output string) resources {
	t.Helper()
	found := resources{}
	for _, document := range separator.Split(output, -1) {
		var head struct {
			Kind     string
			Metadata struct{ Name, Namespace string }
		}
		if err := yaml.Unmarshal([]byte(document), &head); err != nil {
			t.Fatalf("%v in:\n%s", err, document)
		}
		if head.Kind == "" || head.Kind == "CustomResourceDefinition" {
			continue
		}
		key := head.Kind + "/" + head.Metadata.Name
		if head.Metadata.Name == "kaas-broker" && head.Metadata.Namespace == "shop" { // a team has a Role of the same name
			key = head.Kind + "/shop/kaas-broker"
		}
		if _, twice := found[key]; twice {
			t.Errorf("%s is there twice", key)
		}
		if err := yaml.UnmarshalStrict([]byte(document), typed(t, head.Kind)); err != nil {
			t.Errorf("%s: %v", key, err)
		}
		found[key] = document
	}
	return found
}

// typed returns an empty resource of a kind that the chart makes.
func typed(t *testing.T, kind string) any {
	t.Helper()
	kinds := map[string]any{
		"ClusterRole":             &rbacv1.ClusterRole{},
		"ClusterRoleBinding":      &rbacv1.ClusterRoleBinding{},
		"ConfigMap":               &corev1.ConfigMap{},
		"CronJob":                 &batchv1.CronJob{},
		"Deployment":              &appsv1.Deployment{},
		"Job":                     &batchv1.Job{},
		"KafkaCluster":            &v1alpha1.KafkaCluster{},
		"NetworkPolicy":           &networkingv1.NetworkPolicy{},
		"PersistentVolumeClaim":   &corev1.PersistentVolumeClaim{},
		"Pod":                     &corev1.Pod{},
		"PodDisruptionBudget":     &policyv1.PodDisruptionBudget{},
		"HorizontalPodAutoscaler": &autoscalingv2.HorizontalPodAutoscaler{},
		"PrometheusRule":          &map[string]any{}, // promtool knows what it may hold
		"PodMonitor":              &map[string]any{}, // a strict type of it would bring the whole operator
		"Role":                    &rbacv1.Role{},
		"RoleBinding":             &rbacv1.RoleBinding{},
		"Secret":                  &corev1.Secret{},
		"Service":                 &corev1.Service{},
		"ServiceAccount":          &corev1.ServiceAccount{},
		"StatefulSet":             &appsv1.StatefulSet{},

		"ValidatingAdmissionPolicy":        &admissionv1.ValidatingAdmissionPolicy{},
		"ValidatingAdmissionPolicyBinding": &admissionv1.ValidatingAdmissionPolicyBinding{},
	}
	if kinds[kind] == nil {
		t.Fatalf("the chart makes a %s, which this test does not know", kind)
	}
	return kinds[kind]
}

// read unmarshals a resource that must be there.
func (r resources) read(t *testing.T, key string, into any) {
	t.Helper()
	document, ok := r[key]
	if !ok {
		t.Fatalf("no %s", key)
	}
	if err := yaml.Unmarshal([]byte(document), into); err != nil {
		t.Fatal(err)
	}
}

var expectation = regexp.MustCompile(`^(\S+) (\{\{.*\}\}) = (.*)$`)

// check compares the resources with a comment of a values file, see the package's.
func (r resources) check(t *testing.T, comment string) {
	t.Helper()
	if key, ok := strings.CutPrefix(comment, "no "); ok {
		if _, there := r[key]; there {
			t.Errorf("there is a %s", key)
		}
		return
	}
	match := expectation.FindStringSubmatch(comment)
	if match == nil {
		t.Fatalf("not understood: expect %s", comment)
	}
	var resource map[string]any
	r.read(t, match[1], &resource)
	var result strings.Builder
	if err := text.Must(text.New("").Parse(match[2])).Execute(&result, resource); err != nil {
		t.Fatal(err)
	}
	if got := strings.TrimSpace(result.String()); got != match[3] {
		t.Errorf("%s %s\n got %s\nwant %s", match[1], match[2], got, match[3])
	}
}
