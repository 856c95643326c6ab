package chart

import (
	"path"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

// No container may reach a volume before kaas has checked that it is not another release's.
func TestEveryPodOnAVolumeChecksItsRelease(t *testing.T) {
	eachSampledFile(t, "good", func(t *testing.T, file string) {
		found := parse(t, rendered(t, file))
		var brokers appsv1.StatefulSet
		found.read(t, "StatefulSet/kaas", &brokers)
		image := brokers.Spec.Template.Spec.Containers[0].Image
		for key, pod := range allPods(t, found) {
			checked := false
			for i, c := range slices.Concat(pod.InitContainers, pod.Containers) {
				isBroker := key == "StatefulSet/kaas" && c.Name == "kaas"
				if checked || isBroker || len(claimMounts(&pod, c)) == 0 {
					continue
				}
				checkReleaseCheck(t, key, &pod, c, image)
				checked = i < len(pod.InitContainers) // the other containers run at the same time
			}
		}
	})
}

// allPods finds the pods in resources of any kind, and in the Jobs that a ConfigMap holds.
func allPods(t *testing.T, found resources) map[string]corev1.PodSpec {
	t.Helper()
	pods := map[string]corev1.PodSpec{}
	for key := range found {
		var resource struct {
			Data map[string]string
			Spec struct {
				corev1.PodSpec
				Template    corev1.PodTemplateSpec
				JobTemplate batchv1.JobTemplateSpec
			}
		}
		found.read(t, key, &resource)
		for _, pod := range []corev1.PodSpec{resource.Spec.PodSpec, resource.Spec.Template.Spec, resource.Spec.JobTemplate.Spec.Template.Spec} {
			if len(pod.Containers) > 0 {
				pods[key] = pod
			}
		}
		for name, text := range resource.Data {
			var job batchv1.Job
			if yaml.Unmarshal([]byte(text), &job) == nil && job.Kind == "Job" {
				pods[key+"/"+name] = job.Spec.Template.Spec
			}
		}
	}
	return pods
}

// claimMounts returns the paths at which a container has the brokers' volumes, by their names.
func claimMounts(pod *corev1.PodSpec, c corev1.Container) map[string]string {
	mounts := map[string]string{}
	for _, mount := range c.VolumeMounts {
		if slices.Contains(brokerVolumes(pod), mount.Name) {
			mounts[mount.Name] = mount.MountPath
		}
	}
	return mounts
}

// brokerVolumes omits remote storage, which its owner's token protects.
func brokerVolumes(pod *corev1.PodSpec) (names []string) {
	for _, volume := range pod.Volumes {
		if volume.PersistentVolumeClaim != nil && volume.Name != "remote-storage" {
			names = append(names, volume.Name)
		}
	}
	return names
}

func checkReleaseCheck(t *testing.T, key string, pod *corev1.PodSpec, c corev1.Container, image string) {
	t.Helper()
	variables := map[string]string{}
	for _, variable := range c.Env {
		variables[variable.Name] = variable.Value
	}
	runsKaas := len(c.Command) == 0 && c.Image == image || len(c.Command) > 0 && path.Base(c.Command[0]) == "kaas"
	if !runsKaas || variables["KAAS_RELEASE"] != "$(RELEASE_NAMESPACE)/kaas" {
		t.Errorf("%s: the container %s mounts a volume without the check of _releasecheck.tpl", key, c.Name)
		return
	}
	mounts, dirs := claimMounts(pod, c), strings.Split(variables["KAAS_RELEASE_DIRS"], ":")
	for _, volume := range brokerVolumes(pod) {
		if !slices.Contains(dirs, mounts[volume]) {
			t.Errorf("%s: the container %s checks %v, and not the volume %s", key, c.Name, dirs, volume)
		}
	}
}
