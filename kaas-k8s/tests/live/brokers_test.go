package live

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// TestThreeBrokers kills, evicts and upgrades the brokers of one volume while an application
// writes.
func TestThreeBrokers(t *testing.T) {
	needRig(t, "kills the processes of pods")
	awaitOthers := inParallelLast(t)
	n := newNamespace(t, "three")
	// With smallRequests, busy pods of other tests starve these brokers until none is ready.
	const values = "broker.replicaCount=3,broker.minReadySeconds=1,broker.resources.requests.cpu=120m," +
		`broker.config.kaas\.address\.settle\.ms=3000` // partitions must have returned before isQuiet
	n.install(sharedStorage(), values)
	n.apply(orders)
	n.ready("orders")
	l := n.startLoad(t, "orders")
	l.goesOn()

	var controller string
	n.eventually("the Lease names a ready pod", func() bool {
		controller = n.controller()
		return slices.Contains(n.pods(), controller)
	})
	for _, pod := range n.pods() {
		if pod != controller {
			n.kill(pod)
			break
		}
	}
	l.goesOn()
	n.allReady(3)

	epoch := func() string {
		return n.kubectl("get", "lease/kaas-controller", "-o", "jsonpath={.spec.holderIdentity}")
	}
	killed := epoch()
	n.kill(n.controller()) // it may have changed since the first kill
	l.goesOn()
	n.eventually("the Lease names another controller, or a later one", func() bool { return epoch() != killed })
	n.allReady(3)
	n.nothingIsForbidden() // before the logs go with their pods

	if testtier.Long() {
		awaitOthers() // beside them, the wide topic starves these brokers and the other tests' pods
	}
	endWatch := n.watchBootstrapEndpoints()
	n.createWideTopic()
	n.evictWithinBudget(l)

	t.Log("upgrading")
	n.install(sharedStorage(), values, "broker.podAnnotations.upgraded=yes")
	n.allReady(3)
	l.goesOn()
	endWatch()
	l.end()
	n.nothingIsForbidden()
	awaitOthers() // a broker without processor time rightly reports that it is not ready
	n.isQuiet()
}

// nothingIsForbidden checks that brokers are allowed what they try.
func (n *namespace) nothingIsForbidden() {
	n.t.Helper()
	for _, pod := range n.pods() {
		log := n.logs(pod)
		if strings.Contains(log, oldCRD) {
			n.t.Errorf("the log of %s says that a CRD is old:\n%s", pod, log)
		}
		n.checkPermissions(log)
	}
}

// isQuiet checks that a cluster in which nothing happens writes nothing but its Lease.
func (n *namespace) isQuiet() {
	n.t.Helper()
	const quiet = 30 * time.Second
	before := n.versions()
	n.eventually("the brokers have their share of partitions again", func() bool {
		time.Sleep(quiet / 3)
		last := before
		before = n.versions()
		return before == last
	})
	time.Sleep(quiet)
	if after := n.versions(); after != before {
		n.t.Errorf("within %s of rest, resources have changed from\n%s\nto\n%s", quiet, before, after)
	}
}

// versions are those of all resources that brokers write, but the Lease.
func (n *namespace) versions() string {
	const each = `jsonpath={range .items[*]}{.kind} {.metadata.name} {.metadata.resourceVersion}{"\n"}{end}`
	const ours = `jsonpath={range .items[*]}{.metadata.name} {.status.conditions[?(@.type=="kaas.rs/PartitionsReady")]}{"\n"}{end}` // the rest is the kubelet's
	return n.kubectl("get", "kafkatopics", "-o", each) + n.kubectl("get", "pods", "-o", ours) +
		n.kubectl("get", "events", "--field-selector", "involvedObject.kind=KafkaTopic", "-o", each)
}

func (n *namespace) allReady(count int) {
	n.t.Helper()
	n.eventually("all brokers are ready", func() bool { return len(n.pods()) == count })
}
