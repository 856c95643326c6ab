package live

import (
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// TestAPIServerIsUnavailable freezes the API server. Clients must not notice, also when the
// controller dies meanwhile. It is the last test, by the name of its file and by waiting for the
// parallel ones: other parts of Kubernetes need minutes until they work again.
func TestAPIServerIsUnavailable(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "freezes the API server")
	server, err := strconv.Atoi(os.Getenv("KAAS_LIVE_APISERVER"))
	if err != nil {
		t.Fatalf("KAAS_LIVE_APISERVER names no process: %v", err)
	}
	outage := 45 * time.Second
	if testtier.Soaking() {
		outage = 10 * time.Minute
	}
	if runsInParallel() {
		t.Parallel()
	}
	n := newNamespace(t, "outage")
	n.install(sharedStorage(), "broker.replicaCount=3", "broker.minReadySeconds=1")
	n.apply(orders)
	n.ready("orders")
	parallelTests.Wait()
	l := n.startLoad(t, "orders")
	l.goesOn()
	controller := n.controller()
	process := n.process(controller)

	if err := syscall.Kill(server, syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	thaw := func() {
		_ = syscall.Kill(server, syscall.SIGCONT)
		_ = syscall.Kill(parentOf(server), syscall.SIGCONT) // nsenter stops with what it has started
	}
	t.Cleanup(thaw)
	began := time.Now()
	l.goesOn()
	t.Logf("killing the controller, %s", controller)
	if err := syscall.Kill(process, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	l.goesOn()
	n.create("made-meanwhile", 3)
	n.write("made-meanwhile", "one")
	time.Sleep(outage - time.Since(began))
	l.goesOn()
	thaw()

	n.ready("made-meanwhile")
	n.allReady(3)
	l.goesOn()
	l.end()
	n.expect("made-meanwhile", "one")
}

// parentOf returns the parent of a process. It is 0 when the process has ended: a signal to 0 reaches
// this test's own process group, and SIGCONT does no harm there.
func parentOf(process int) int {
	status, _ := os.ReadFile("/proc/" + strconv.Itoa(process) + "/status")
	for line := range strings.Lines(string(status)) {
		if text, found := strings.CutPrefix(line, "PPid:"); found {
			parent, _ := strconv.Atoi(strings.TrimSpace(text))
			return parent
		}
	}
	return 0
}
