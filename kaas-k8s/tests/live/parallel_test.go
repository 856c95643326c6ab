package live

import (
	"flag"
	"sync"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

var (
	// parallelTests counts the tests that run in parallel and have not ended.
	parallelTests sync.WaitGroup
	// earlyTests counts those of them that a test of inParallelLast waits for.
	earlyTests sync.WaitGroup
	// shortTests limits the tests that run beside the long ones. More would saturate two cores.
	shortTests = make(chan struct{}, 2)
	// defaultNamespace is held by the test that works there.
	defaultNamespace sync.Mutex
)

// runsInParallel is false on other clusters, whose size is unknown, and with TIER=soak, which adds
// steps that delete CRDs.
func runsInParallel() bool {
	return onRig() && !testtier.Soaking() && flag.Lookup("test.parallel").Value.String() != "1"
}

// inParallel lets a test run beside others, because most of its time is spent waiting. Such a test
// must leave the CRDs of kaas, the node and the control plane as they are.
func inParallel(t *testing.T) {
	inParallelAtOnce(t)
	shortTests <- struct{}{}
	t.Cleanup(func() { <-shortTests })
}

// inParallelAtOnce is inParallel without a queue, for the longest tests: they decide when the run ends.
func inParallelAtOnce(t *testing.T) {
	if runsInParallel() {
		earlyTests.Add(1)
		t.Cleanup(earlyTests.Done)
	}
	inParallelLast(t)
}

// inParallelLast is inParallelAtOnce for a test whose last step needs an idle machine. The returned
// function waits for the other tests.
func inParallelLast(t *testing.T) (awaitOthers func()) {
	if runsInParallel() {
		parallelTests.Add(1)
		t.Cleanup(parallelTests.Done)
		t.Parallel()
	}
	return earlyTests.Wait
}

// smallRequests are chart values that make the brokers of all parallel tests fit on two cores.
const smallRequests = "broker.resources.requests.cpu=20m,broker.resources.requests.memory=64Mi,operator.resources.requests.cpu=10m"

// trustAll admits the clients of all namespaces, and lets them read metrics.
const trustAll = "networkPolicy.trustedNamespaces={*}"

// noSettling spares each replaced pod 35 s of being unready. Most suites have no DNS cache.
const noSettling = `broker.config.kaas\.address\.settle\.ms=0`
