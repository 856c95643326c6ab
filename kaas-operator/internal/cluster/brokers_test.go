package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/cluster"
	"github.com/kaas-rs/kaas/kaas-operator/internal/must"
	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
)

const plain = "name: a, port: 9092, type: internal"

// runBroker creates a broker's pod. It is ready unless its container waits for a reason.
func (f *fixture) runBroker(name, waiting string) *corev1.Pod {
	pod := &corev1.Pod{ObjectMeta: named(name)}
	pod.Labels = brokerLabels()
	ready, state := corev1.ConditionTrue, corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}
	if waiting != "" {
		ready, state = corev1.ConditionFalse, corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: waiting}}
	}
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: ready}}
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "kaas", State: state, RestartCount: 3}}
	_ = f.Admin.Delete(f.t.Context(), pod.DeepCopy())
	must.Succeed(f.t, f.Admin.Create(f.t.Context(), pod))
	return pod
}

// report writes the active controller's part of the status.
func (f *fixture) report(controller string, leaderless int32) {
	c := get(f, "kaas", &v1alpha1.KafkaCluster{})
	c.Status.Controller, c.Status.Partitions, c.Status.LeaderlessPartitions = controller, 6, &leaderless
	c.Status.Version = "1.2.3"
	must.Succeed(f.t, f.Admin.Status().Update(f.t.Context(), c))
}

// expectColumns converges, and compares brokers, controller and leaderless partitions (-1: absent).
func (f *fixture) expectColumns(reason, words, columns string) {
	f.t.Helper()
	f.converge()
	f.expectReason(reason, words)
	s := f.status()
	f.equal("columns", fmt.Sprintf("%s %q %d", s.Brokers, s.Controller, ptr.Deref(s.LeaderlessPartitions, -1)), columns)
}

func TestReadyFollowsTheBrokers(t *testing.T) {
	f := newFixture(t)
	f.realPods = true
	f.schedule("other", "")
	f.declare(2, plain)
	f.expectColumns("BrokersStarting", "there is no broker pod", `0/2 "" 0`)

	f.runBroker("kaas-0", "")
	f.expectColumns("ListenersReady", "", `1/2 "" -1`) // an older broker, or an older CRD
	f.runBroker("kaas-1", "")
	f.report("kaas-1", 0)
	f.expectColumns("ListenersReady", "", `2/2 "kaas-1" 0`)
	f.report("kaas-1", 4)
	f.expectColumns("PartitionsWithoutLeader", "4 of 6", `2/2 "kaas-1" 4`)

	f.report("kaas-1", 0)
	f.leaseIsStale = true
	f.expectColumns("NoController", "kaas-controller", `2/2 "" -1`)
	f.leaseIsStale = false

	f.report("kaas-1", 0)
	f.runBroker("kaas-1", "CrashLoopBackOff")
	f.expectColumns("ListenersReady", "", `1/2 "" -1`)
	f.runBroker("kaas-0", "CrashLoopBackOff")
	f.expectColumns("NoBrokerReady", "pod kaas-0: CrashLoopBackOff", `0/2 "" 6`)

	stuck := f.runBroker("kaas-0", "")
	stuck.Finalizers = []string{"example.com/hold"}
	must.Succeed(f.t, f.Admin.Update(t.Context(), stuck))
	must.Succeed(f.t, f.Admin.Delete(t.Context(), stuck))
	must.Succeed(f.t, f.Admin.Delete(t.Context(), &corev1.Pod{ObjectMeta: named("kaas-1")}))
	f.expectColumns("BrokersStarting", "pod kaas-0: Terminating", `0/2 "" 6`)
	f.leaseIsStale = true
	f.expectColumns("NoBrokerReady", "pod kaas-0: Terminating", `0/2 "" 6`)
}

func TestFencedBrokerIsNotCounted(t *testing.T) {
	f := newFixture(t)
	f.realPods = true
	f.declare(2, plain)
	f.runBroker("kaas-0", "")
	f.runBroker("kaas-1", "")
	f.report("kaas-1", 0)
	c := get(f, "kaas", &v1alpha1.KafkaCluster{})
	c.Status.FencedBrokers = []int32{0, 7}
	must.Succeed(f.t, f.Admin.Status().Update(t.Context(), c))
	f.expectColumns("ListenersReady", "", `1/2 "kaas-1" 0`)
	f.runBroker("kaas-1", "CrashLoopBackOff") // its list is out of date now
	f.expectColumns("ListenersReady", "", `1/2 "" -1`)
}

func TestStorageFaultsMakeTheClusterNotReady(t *testing.T) {
	f := newFixture(t)
	f.realPods = true
	f.declare(1, plain)
	pod := f.runBroker("kaas-0", "")
	f.report("kaas-0", 2)
	for _, kind := range v1alpha1.FaultConditions() {
		c := get(f, "kaas", &v1alpha1.KafkaCluster{})
		c.Status.Conditions = []metav1.Condition{{Type: kind, Status: metav1.ConditionTrue, Reason: kind, Message: "the cause"}}
		must.Succeed(f.t, f.Admin.Status().Update(t.Context(), c))
		f.converge()
		ready := meta.FindStatusCondition(f.status().Conditions, v1alpha1.ConditionReady)
		f.equal(kind, fmt.Sprintf("%s %s %.20s", ready.Status, ready.Reason, ready.Message), "False "+kind+" the cause | 2 of 6 p")
	}

	c := get(f, "kaas", &v1alpha1.KafkaCluster{})
	c.Status.Conditions = nil
	pod.Status.Conditions = []corev1.PodCondition{{Type: "kaas.rs/PartitionsReady", Status: corev1.ConditionFalse, Reason: "VolumeFull", Message: "/data is full"}}
	must.Succeed(f.t, errors.Join(f.Admin.Status().Update(t.Context(), c), f.Admin.Status().Update(t.Context(), pod)))
	f.converge()
	f.expectReason("VolumeFull", "pod kaas-0: /data is full")
}

func TestStoppedClusterKeepsItsServices(t *testing.T) {
	f := newFixture(t)
	const listener = "name: a, port: 9093, type: cluster-ip"
	f.declare(2, listener)
	f.declare(0, listener)
	f.expectReason("Stopped", "broker.replicaCount")
	f.equal("Services", f.names("v1", "Service"), "[kaas-a-0 kaas-a-1 kaas-a-bootstrap]")
	f.equal("addresses", f.advertised("kaas-1"), "a=kaas-a-1.ns.svc:9093")
	f.declare(1, listener)
	f.expectReason("ListenersReady", "")
	f.equal("Services", f.names("v1", "Service"), "[kaas-a-0 kaas-a-bootstrap]")
}

func TestStoppingOperatorLeavesNoTrue(t *testing.T) {
	f := newFixture(t)
	r := &cluster.Reconciler{Writer: owned.Writer{Client: f.Client, Cluster: "kaas"}, Uncached: f.Client}
	stopped, stop := context.WithCancel(t.Context())
	stop()
	f.declare(1, plain)
	r.Resign(stopped, "ns")
	f.expectReason("NoOperator", "has stopped")
	f.converge()
	f.expectReason("ListenersReady", "")
	f.declare(0, plain)
	r.Resign(stopped, "ns")
	f.expectReason("Stopped", "")
}
