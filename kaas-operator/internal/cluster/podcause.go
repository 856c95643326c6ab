package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
)

const (
	// warningTimeout is for what Kubernetes also reports in a healthy start, such as a pod that is
	// unschedulable until its claim is bound.
	warningTimeout = 30 * time.Second
	// startTimeout is for a pod without a sign of a fault. It covers a pull, and the wait for DNS caches.
	startTimeout = 3 * time.Minute
	// minReadyAnnotation of the StatefulSet is how many seconds a rollout keeps a new broker unready.
	minReadyAnnotation = "kaas.rs/min-ready-seconds"
	// maxLastWords bounds what is quoted of the end of a container's log.
	maxLastWords = 500
)

// diagnosePod says why a pod is not ready.
func (p *pass) diagnosePod(ctx context.Context, pod *corev1.Pod) cause {
	c := p.findPodCause(ctx, pod)
	c.text = explained("pod "+pod.Name, c.text)
	return c
}

// findPodCause follows the life of a pod, from its end to its start.
func (p *pass) findPodCause(ctx context.Context, pod *corev1.Pod) cause {
	if end := pod.DeletionTimestamp; end != nil { // that is the end of the grace period
		return cause{explained("Terminating", p.lastWarning(ctx, pod), finalizersOf(pod)), end.Add(warningTimeout)}
	}
	if pod.Status.Reason != "" { // the kubelet has evicted or rejected it
		return cause{text: explained(pod.Status.Reason, oneLine(pod.Status.Message))}
	}
	containers := slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses)
	for i := range containers {
		if fault := containerFault(pod, &containers[i]); fault != "" {
			return cause{text: fault}
		}
	}
	if pod.Spec.NodeName == "" && len(containers) == 0 {
		return cause{p.whyUnscheduled(ctx, pod), pod.CreationTimestamp.Add(warningTimeout)}
	}
	if slices.ContainsFunc(containers, func(c corev1.ContainerStatus) bool { return c.State.Waiting != nil }) {
		if warning := p.lastWarning(ctx, pod); warning != "" {
			return cause{warning, pod.CreationTimestamp.Add(warningTimeout)}
		}
		return cause{"ContainerCreating", pod.CreationTimestamp.Add(startTimeout)}
	}
	return p.whyRunningUnready(ctx, pod)
}

func finalizersOf(pod *corev1.Pod) string {
	if len(pod.Finalizers) == 0 {
		return ""
	}
	return "it has the finalizers " + strings.Join(pod.Finalizers, ", ")
}

// containerFault is empty for a container that starts, runs or has completed.
func containerFault(pod *corev1.Pod, c *corev1.ContainerStatus) string {
	last := c.LastTerminationState.Terminated
	switch waiting, ended, running := c.State.Waiting, c.State.Terminated, c.State.Running; {
	case ended != nil && ended.ExitCode != 0:
		return describeExit(pod, c.Name, ended)
	case waiting != nil && waiting.Reason == "CrashLoopBackOff" && last != nil:
		return explained(waiting.Reason, describeExit(pod, c.Name, last))
	case waiting != nil && waiting.Reason != "ContainerCreating" && waiting.Reason != "PodInitializing":
		return explained(waiting.Reason, oneLine(waiting.Message))
	case running != nil && !c.Ready && last != nil && last.ExitCode != 0 && time.Since(running.StartedAt.Time) < warningTimeout:
		return describeExit(pod, c.Name, last) // between two crashes
	}
	return ""
}

func describeExit(pod *corev1.Pod, container string, ended *corev1.ContainerStateTerminated) string {
	if ended.Reason != "OOMKilled" {
		return explained(fmt.Sprintf("container %s exited with code %d", container, ended.ExitCode), lastWords(ended.Message))
	}
	text := "container " + container + " was OOMKilled"
	for _, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
		if limit := c.Resources.Limits.Memory(); c.Name == container && !limit.IsZero() {
			text += ", with a memory limit of " + limit.String()
		}
	}
	return text
}

// lastWords returns the end of a termination message, which is the end of the container's log. That
// is its last entry in JSON, or as many lines of plain text as fit.
func lastWords(message string) string {
	lines := strings.Split(strings.TrimSpace(message), "\n")
	words := lines[len(lines)-1]
	var entry struct {
		Message string `json:"message"`
		Error   string `json:"error"`
	}
	if json.Unmarshal([]byte(words), &entry) == nil && entry.Message != "" {
		return abridge(explained(entry.Message, entry.Error))
	}
	for _, line := range slices.Backward(lines[:len(lines)-1]) {
		if strings.HasPrefix(line, "{") || len(line)+len(words) >= maxLastWords {
			break
		}
		words = line + " " + words
	}
	return abridge(words)
}

func abridge(words string) string { return oneLine(fmt.Sprintf("%.*s", maxLastWords, words)) }

// whyUnscheduled names the claims first. The scheduler says only that some claim is unbound, or
// nothing while it waits for a provisioner.
func (p *pass) whyUnscheduled(ctx context.Context, pod *corev1.Pod) string {
	var causes []string
	for _, claim := range p.claimsOf(ctx, &pod.Spec) {
		if claim.Status.Phase != corev1.ClaimBound {
			causes = append(causes, explained("claim "+claim.Name+" is not bound", p.lastWord(ctx, claim)))
		}
	}
	scheduled := podCondition(pod, corev1.PodScheduled)
	causes = append(causes, cmp.Or(explained(scheduled.Reason, oneLine(scheduled.Message)), "it has no node yet"))
	return strings.Join(causes, "; ")
}

func (p *pass) whyRunningUnready(ctx context.Context, pod *corev1.Pod) cause {
	gate, probes := podCondition(pod, readinessGate), podCondition(pod, corev1.ContainersReady)
	hasGate := slices.Contains(pod.Spec.ReadinessGates, corev1.PodReadinessGate{ConditionType: readinessGate})
	if hasGate && gate.Status == "" && probes.Status == corev1.ConditionTrue {
		return cause{
			"the broker runs, but has not set its readiness gate: it cannot reach the Kubernetes API server, or may not patch its pod's status",
			probes.LastTransitionTime.Add(warningTimeout),
		}
	}
	pace, _ := strconv.Atoi(p.set.Annotations[minReadyAnnotation]) // 0 without one
	due := podCondition(pod, corev1.PodReady).LastTransitionTime.Add(startTimeout + time.Duration(pace)*time.Second)
	if gate.Status == corev1.ConditionFalse {
		return cause{oneLine(gate.Message), due}
	}
	return cause{explained("not ready", p.lastWarning(ctx, pod)), due}
}

// podCondition is zero if the pod has no such condition.
func podCondition(pod *corev1.Pod, kind corev1.PodConditionType) corev1.PodCondition {
	for _, c := range pod.Status.Conditions {
		if c.Type == kind {
			return c
		}
	}
	return corev1.PodCondition{}
}

func hasEnded(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded
}
