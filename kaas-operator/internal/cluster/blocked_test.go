package cluster_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/cluster"
	"github.com/kaas-rs/kaas/kaas-operator/internal/must"
	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
)

// These functions return manifests. An object's UID is its name. NOW, EARLIER and LONG_AGO stand for
// times: 0, 1 and 20 minutes ago.

func object(apiVersion, kind, name, metadata, rest string) string {
	return fmt.Sprintf("{apiVersion: %s, kind: %s, metadata: {namespace: ns, name: %s, uid: %[3]s, %s}, %s}", apiVersion, kind, name, metadata, rest)
}

const (
	ofRelease = "creationTimestamp: EARLIER, labels: {app: kaas, app.kubernetes.io/component: broker}"
	withClaim = "volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]"
)

func brokerPod(spec, status string) string {
	return object("v1", "Pod", "kaas-1", ofRelease, "spec: {"+spec+"}, status: {"+status+"}")
}

func brokerContainer(status string) string {
	return brokerPod("nodeName: a, containers: [{name: kaas, resources: {limits: {memory: 64Mi}}}]", "containerStatuses: [{name: kaas, "+status+"}]")
}

func runningBroker(conditions string) string {
	return brokerPod("nodeName: a, readinessGates: [{conditionType: kaas.rs/PartitionsReady}]",
		"containerStatuses: [{name: kaas, state: {running: {}}}], conditions: ["+conditions+"]")
}

func statefulSet(status string) string {
	return object("apps/v1", "StatefulSet", "kaas", "annotations: {kaas.rs/min-ready-seconds: '60'}",
		"spec: {replicas: 2, template: {spec: {"+withClaim+"}}}, status: {"+status+"}")
}

func event(about, when, kind, reason, message string) string {
	return object("v1", "Event", strings.ToLower(reason), "labels: {}",
		fmt.Sprintf("involvedObject: {uid: %s}, lastTimestamp: %s, type: %s, reason: %s, message: %q", about, when, kind, reason, message))
}

func job(metadata, status string) string {
	return object("batch/v1", "Job", "repair", metadata, "status: {"+status+"}")
}

func jobPod(status string) string {
	const metadata = "labels: {app: kaas, app.kubernetes.io/component: repair}, " +
		"ownerReferences: [{apiVersion: batch/v1, kind: Job, name: repair, uid: repair, controller: true}]"
	return object("v1", "Pod", "repair-x", metadata, "spec: {nodeName: a}, status: {"+status+"}")
}

// create stores objects with their status.
func (f *fixture) create(manifests ...string) {
	f.t.Helper()
	ago := func(d time.Duration) string { return `"` + time.Now().Add(-d).Format(time.RFC3339) + `"` }
	times := strings.NewReplacer("NOW", ago(0), "EARLIER", ago(time.Minute), "LONG_AGO", ago(20*time.Minute))
	for _, manifest := range manifests {
		o := &unstructured.Unstructured{}
		must.Succeed(f.t, yaml.Unmarshal([]byte(times.Replace(manifest)), &o.Object))
		status, hasStatus := o.Object["status"]
		must.Succeed(f.t, f.Admin.Create(f.t.Context(), o))
		if hasStatus {
			o.Object["status"] = status
			must.Succeed(f.t, f.Admin.Status().Update(f.t.Context(), o))
		}
	}
}

func (f *fixture) blocked() string {
	if c := meta.FindStatusCondition(f.status().Conditions, "Blocked"); c != nil {
		return c.Reason + ": " + c.Message
	}
	return ""
}

// withOneOfTwoBrokers has a cluster that serves, so Ready alone would show nothing.
func withOneOfTwoBrokers(t *testing.T, manifests ...string) *fixture {
	f := newFixture(t)
	f.realPods = true
	f.runBroker("kaas-0", "")
	f.create(manifests...)
	f.declare(2, plain)
	return f
}

const (
	creating  = "state: {waiting: {reason: ContainerCreating}}"
	jobFailed = "conditions: [{type: Failed, status: 'True', message: past its deadline}]"
	paced     = "{type: kaas.rs/PartitionsReady, status: 'False', message: opening partitions}"
)

func TestBlockedNamesTheCause(t *testing.T) {
	for name, c := range map[string]struct {
		objects []string
		want    string
	}{
		"a wrong image in a rollout": {
			[]string{
				statefulSet("currentRevision: a, updateRevision: b, updatedReplicas: 1"),
				brokerContainer("state: {waiting: {reason: ImagePullBackOff, message: no image kaas:9}}"),
			},
			"PodNotReady: the rollout waits with 1 of 2 pods replaced: pod kaas-1: ImagePullBackOff: no image kaas:9",
		},
		"a crash": {
			[]string{brokerContainer(`state: {waiting: {reason: CrashLoopBackOff}},
				lastState: {terminated: {exitCode: 1, message: "{\"level\":\"info\"}\nkaas: /data is\n\e[1mread-only\n"}}`)},
			`PodNotReady: pod kaas-1: CrashLoopBackOff: container kaas exited with code 1: kaas: /data is \x1b[1mread-only`,
		},
		"an error in the log": {
			[]string{brokerContainer(`state: {terminated: {exitCode: 1, message: '{"level":"error","error":"read-only","message":"kaas cannot start"}'}}`)},
			"PodNotReady: pod kaas-1: container kaas exited with code 1: kaas cannot start: read-only",
		},
		"between two OOM kills": {
			[]string{brokerContainer("state: {running: {startedAt: NOW}}, lastState: {terminated: {exitCode: 137, reason: OOMKilled}}")},
			"PodNotReady: pod kaas-1: container kaas was OOMKilled, with a memory limit of 64Mi",
		},
		"an eviction": {
			[]string{brokerPod("nodeName: a", "phase: Failed, reason: Evicted, message: low on memory")},
			"PodNotReady: pod kaas-1: Evicted: low on memory",
		},
		"a missing Secret": {
			[]string{brokerContainer(creating), event("kaas-1", "NOW", "Warning", "FailedMount", "no secret tls"), event("kaas-1", "NOW", "Normal", "Scheduled", "")},
			"PodNotReady: pod kaas-1: FailedMount: no secret tls",
		},
		"no node": {
			[]string{brokerPod("", "conditions: [{type: PodScheduled, status: 'False', reason: Unschedulable, message: Insufficient cpu}]")},
			"PodNotReady: pod kaas-1: Unschedulable: Insufficient cpu",
		},
		"an unbound claim": {
			[]string{
				brokerPod(withClaim, ""), object("v1", "PersistentVolumeClaim", "data", ofRelease, "status: {phase: Pending}"),
				event("data", "EARLIER", "Warning", "ProvisioningFailed", "no class nfs"), event("data", "NOW", "Normal", "ExternalProvisioning", "waiting"),
			},
			"PodNotReady: pod kaas-1: claim data is not bound: ProvisioningFailed: no class nfs; it has no node yet",
		},
		"a claim that does not grow": {
			[]string{
				statefulSet(""), event("data", "NOW", "Warning", "VolumeResizeFailed", "no space"),
				object("v1", "PersistentVolumeClaim", "data", ofRelease, "spec: {resources: {requests: {storage: 2Gi}}}, status: {phase: Bound, capacity: {storage: 1Gi}}"),
			},
			"VolumeNotExpanded: claim data has not grown to 2Gi: VolumeResizeFailed: no space",
		},
		"a quota": {
			[]string{statefulSet(""), event("kaas", "NOW", "Warning", "FailedCreate", "exceeded quota")},
			"PodNotCreated: FailedCreate: exceeded quota",
		},
		"no API server": {
			[]string{runningBroker("{type: ContainersReady, status: 'True', lastTransitionTime: EARLIER}")},
			"PodNotReady: pod kaas-1: the broker runs, but has not set its readiness gate: it cannot reach the Kubernetes API server, or may not patch its pod's status",
		},
		"a start that never ends": {
			[]string{runningBroker(paced + ", {type: Ready, status: 'False', lastTransitionTime: LONG_AGO}")},
			"PodNotReady: pod kaas-1: opening partitions",
		},
		"a failed Job": {
			[]string{job(ofRelease, jobFailed), jobPod("phase: Failed, containerStatuses: [{name: kaas, state: {terminated: {exitCode: 2, message: no cluster}}}]")},
			"JobFailed: the Job repair has failed: pod repair-x: container kaas exited with code 2: no cluster; see kubectl logs job/repair --all-containers",
		},
		"a Job without a pod": {
			[]string{job(ofRelease, ""), event("repair", "NOW", "Warning", "FailedCreate", "violates PodSecurity")},
			"PodNotReady: the Job repair does not run: FailedCreate: violates PodSecurity",
		},
		"the next operator's image": {
			[]string{object("v1", "Pod", "operator-x", "labels: {app: kaas, app.kubernetes.io/component: operator}",
				"status: {containerStatuses: [{name: operator, state: {waiting: {reason: ErrImageNeverPull}}}]}")},
			"PodNotReady: pod operator-x: ErrImageNeverPull",
		},
		"the next operator's quota": {
			[]string{object("apps/v1", "Deployment", "kaas-operator", ofRelease, "status: {conditions: [{type: ReplicaFailure, status: 'True', message: exceeded quota}]}")},
			"PodNotCreated: exceeded quota",
		},

		"healthy: a paced rollout": {objects: []string{statefulSet(""), runningBroker(paced + ", {type: Ready, status: 'False', lastTransitionTime: EARLIER}")}},
		"healthy: a slow pull":     {objects: []string{brokerContainer(creating)}},
		"healthy: a new pod":       {objects: []string{object("v1", "Pod", "kaas-1", "creationTimestamp: NOW, labels: {app: kaas, app.kubernetes.io/component: broker}", "spec: {}")}},
		"healthy: a running Job":   {objects: []string{job(ofRelease, ""), jobPod("conditions: [{type: Ready, status: 'True'}]")}},
		"healthy: a failed test":   {objects: []string{job(ofRelease+", annotations: {helm.sh/hook: test}", jobFailed)}},
		"healthy: a foreign Job":   {objects: []string{job("labels: {app: other}", jobFailed)}},
		"healthy: a former quota": {objects: []string{
			statefulSet(""), event("kaas", "EARLIER", "Warning", "FailedCreate", "exceeded quota"), event("kaas", "NOW", "Normal", "SuccessfulCreate", ""),
		}},
	} {
		t.Run(name, func(t *testing.T) {
			f := withOneOfTwoBrokers(t, c.objects...)
			f.equal("Blocked", f.blocked(), c.want)
			f.expectReason("ListenersReady", "")
			if c.want != "" {
				reason, _, _ := strings.Cut(c.want, ":")
				f.equal("warnings and events", fmt.Sprint(f.status().Warnings, f.Warnings), "Blocked["+reason+"]")
			}
		})
	}
}

func TestReadyQuotesTheCause(t *testing.T) {
	f := newFixture(t)
	f.realPods = true
	f.create(statefulSet(""), event("kaas", "NOW", "Warning", "FailedCreate", "violates PodSecurity"))
	f.declare(2, plain)
	f.expectReason("BrokersStarting", "there is no broker pod: FailedCreate: violates PodSecurity")

	f = newFixture(t)
	f.declare(1, "name: a, port: 9092, type: loadbalancer")
	f.expectReason("AddressPending", "no controller for load balancers")
	f.create(event(`""`, "NOW", "Warning", "SyncLoadBalancerFailed", "no addresses left")) // the Services have no UID here
	f.converge()
	f.expectReason("AddressPending", "has no load balancer yet: SyncLoadBalancerFailed: no addresses left")
}

func TestWarningsFollowTheConditions(t *testing.T) {
	f := withOneOfTwoBrokers(t)
	f.runBroker("kaas-1", "ErrImagePull")
	c := get(f, "kaas", &v1alpha1.KafkaCluster{})
	meta.SetStatusCondition(&c.Status.Conditions, metav1.Condition{Type: "VolumeAlmostFull", Status: metav1.ConditionTrue})
	must.Succeed(f.t, f.Admin.Status().Update(t.Context(), c))
	f.converge()
	f.equal("warnings", f.status().Warnings, "Blocked,VolumeAlmostFull")

	stopped, stop := context.WithCancel(t.Context())
	stop()
	(&cluster.Reconciler{Writer: owned.Writer{Client: f.Client, Cluster: "kaas"}, Uncached: f.Client}).Resign(stopped, "ns")
	f.equal("after the operator has stopped", f.status().Warnings+f.blocked(), "")

	f.converge()
	f.runBroker("kaas-1", "")
	f.converge()
	f.equal("after the repair", f.status().Warnings+f.blocked(), "VolumeAlmostFull")
}

func TestDeletedServiceOfTheChartIsNamed(t *testing.T) {
	names := []string{"kaas-bootstrap", "kaas-brokers"}
	for i, deleted := range names {
		f := withOneOfTwoBrokers(t,
			object("apps/v1", "StatefulSet", "kaas", "labels: {}", "spec: {replicas: 2, serviceName: kaas-brokers}"),
			object("v1", "Service", names[1-i], "labels: {}", "spec: {}"))
		f.expectReason("ServiceMissing", "Service "+deleted+" does not exist")

		f.create(object("v1", "Service", deleted, "labels: {}", "spec: {}"))
		f.converge()
		f.expectReason("ListenersReady", "")
	}
}
