package cluster

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/utils/ptr"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// Names in the chart's pods.
const (
	brokerContainer = "kaas"
	readinessGate   = "kaas.rs/PartitionsReady"
)

// observeBrokers completes the status with the state of the pods, and records why clients are not
// served. The active controller writes its own part of the status, which counts only while it lives.
func (p *pass) observeBrokers(status *v1alpha1.KafkaClusterStatus, leaseIsStale bool) {
	pods, wanted := p.pods, p.wantedBrokers()
	controllerRuns := slices.ContainsFunc(pods, func(pod corev1.Pod) bool { return pod.Name == status.Controller && isRunning(&pod) })
	if leaseIsStale || !controllerRuns {
		status.FencedBrokers = nil
	}
	ready, restarted := int32(0), false
	for i := range pods {
		pod := &pods[i]
		// The pod of a lost node stays ready until Kubernetes gives that node up.
		fenced := slices.ContainsFunc(status.FencedBrokers, func(id int32) bool { return podName(p.cluster, id) == pod.Name })
		if isReady(pod) && !fenced {
			ready++
		}
		restarted = restarted || hasRestarted(pod)
	}
	// An install and the upgrade of a single broker are no failure, unless the upgrade takes long.
	unready := reasonNoBrokerReady
	if !restarted && (!leaseIsStale || status.Version == "") {
		unready = reasonStarting
	}
	status.ReadyBrokers, status.Brokers = &ready, fmt.Sprintf("%d/%d", ready, wanted)
	if leaseIsStale || !controllerRuns {
		status.Controller, status.LeaderlessPartitions = "", nil
		if ready == 0 {
			status.LeaderlessPartitions = new(status.Partitions)
		}
	}
	p.observeFaults(status, pods)
	switch leaderless := ptr.Deref(status.LeaderlessPartitions, 0); {
	case wanted == 0:
		p.problems = slices.Insert(p.problems, 0, problem{reasonStopped, "the cluster has 0 brokers, because of broker.replicaCount, storage.repair or storage.controlPlane.move"})
	case ready == 0 && len(pods) == 0:
		p.problemf(unready, "%s", explained("there is no broker pod", p.notCreated))
	case ready == 0 && len(p.unready) == 0:
		p.problemf(unready, "no broker is ready; the active controller has fenced all of them")
	case ready == 0:
		first := slices.MinFunc(p.unready, func(a, b cause) int { return a.due.Compare(b.due) })
		p.problemf(unready, "no broker is ready; %s", first.text)
	case leaseIsStale:
		p.problemf(v1alpha1.ReasonNoController, "no broker has renewed the Lease kaas-controller for 30 s: the brokers cannot reach "+
			"the Kubernetes API server, lack the chart's Role or RoleBinding, or cannot elect a controller on their volume; "+
			"kaas status in a broker's pod says which")
	case leaderless > 0:
		p.problemf(reasonLeaderless, "%d of %d partitions have no leader; the other conditions say why", leaderless, status.Partitions)
	}
}

// observeFaults records the faults of the storage: those that the active controller reports, and a
// full volume that keeps a broker from starting. They outrank the problems of listeners.
func (p *pass) observeFaults(status *v1alpha1.KafkaClusterStatus, pods []corev1.Pod) {
	var faults []problem
	for _, kind := range v1alpha1.FaultConditions() {
		if c := meta.FindStatusCondition(status.Conditions, kind); c != nil {
			faults = append(faults, problem{kind, c.Message})
		}
	}
	for i := range pods {
		for _, c := range pods[i].Status.Conditions {
			if c.Type == readinessGate && c.Reason == v1alpha1.ConditionVolumeFull {
				faults = append(faults, problem{c.Reason, fmt.Sprintf("pod %s: %s", pods[i].Name, c.Message)})
			}
		}
	}
	p.problems = append(faults, p.problems...)
}

func isReady(pod *corev1.Pod) bool {
	return pod.DeletionTimestamp == nil && slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}

func isRunning(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Status.ContainerStatuses, func(c corev1.ContainerStatus) bool {
		return c.Name == brokerContainer && c.State.Running != nil
	})
}

func hasRestarted(pod *corev1.Pod) bool {
	containers := slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses)
	return pod.DeletionTimestamp == nil && slices.ContainsFunc(containers, func(c corev1.ContainerStatus) bool { return c.RestartCount > 0 })
}
