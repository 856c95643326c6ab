package live

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// blockOf returns the first code block below a heading of a page in docs/operate.
func blockOf(t *testing.T, page, heading string) string {
	t.Helper()
	_, section, _ := strings.Cut(read(t, filepath.Join(checkout(t), "docs", "operate", page)), "# "+heading+"\n")
	block := regexp.MustCompile("(?s)```\\w+\n(.*?)```").FindStringSubmatch(section)
	if block == nil {
		t.Fatalf("%s has no code below %q", page, heading)
	}
	return block[1]
}

// TestDrill follows the manual's recipe for a kill and a freeze, and also deletes each pod.
func TestDrill(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "freezes the processes of pods")
	busybox, err := exec.LookPath("busybox")
	if err != nil {
		t.Skip("needs Debian's busybox-static for the pod that sends the signals")
	}
	inParallelLast(t)() // brokers that lack processor time fail over without a fault
	n := newNamespace(t, "drill")
	const shellImage = "localhost/shell:test"
	if _, err := run("", filepath.Join(checkout(t), "rigs", "k8s-rig", "image.sh"), shellImage, busybox, busybox+":/bin/sh"); err != nil {
		t.Fatal(err)
	}
	n.install(sharedStorage(), "broker.replicaCount=3,broker.minReadySeconds=1,broker.resources.requests.cpu=120m")

	// The user has the brokers' program, and a context with their namespace.
	setup := fmt.Sprintf(`set -e
		cp /proc/%d/exe "$DIR/kaas"
		kubectl config view --raw >"$DIR/config"
		export KUBECONFIG=$DIR/config PATH=$DIR:$PATH
		kubectl config set-context --current --namespace %s
		`, n.process("kaas-0"), n.name)
	recipe := strings.TrimSpace(blockOf(t, "drill.md", "On Kubernetes"))
	shell := exec.CommandContext(t.Context(), "bash", "-c", setup+recipe+` --fault 'kubectl delete pod kaas-$BROKER --force'`)
	shell.Dir = checkout(t)
	shell.Env = append(os.Environ(), "DIR="+t.TempDir(), "BOOTSTRAP="+n.bootstrap(), "HELPER_IMAGE="+shellImage)
	output, err := shell.CombinedOutput()
	t.Logf("%s", output)
	if err != nil || !strings.Contains(string(output), "round 9") {
		t.Errorf("want nine rounds that pass: %v", err)
	}
}

// TestCanary runs the chart's canary with TLS, and as the user of the manual.
func TestCanary(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "scrapes the address of a pod")
	inParallel(t)
	n := newNamespace(t, "canary")
	const values = "listeners[0].name=apps,listeners[0].port=9093,listeners[0].tls=true,listeners[0].authentication.type=scram-sha-512," +
		"authorization.type=simple,networkPolicy.metricsPeers[0].ipBlock.cidr=0.0.0.0/0"
	n.install(values)
	n.apply(blockOf(t, "canary.md", "On Kubernetes"))
	n.kubectl("wait", "--for=condition=Ready", "kafkauser.kaas.rs/kaas-canary-login", "--timeout", waitTimeout.String())
	n.install(values, "canary.enabled=true")
	t.Cleanup(func() { _, _ = n.tryKubectl("delete", "deployment/kaas-canary", "--ignore-not-found", "--wait=false") })

	working := regexp.MustCompile(`(?s)kaas_drill_available\{[^}]*\} 1.*kaas_drill_latency_seconds_count\{[^}]*operation="consume"[^}]*\} \d\d`)
	n.eventually("the canary reads its records", func() bool {
		address := n.kubectl("get", "pods", "-l", "app.kubernetes.io/component=canary", "-o", "jsonpath={.items[0].status.podIP}")
		if address == "" {
			return false
		}
		metrics, _ := run("", "curl", "-s", "--max-time", "5", "http://"+address+":8080/metrics")
		return working.MatchString(metrics)
	})
	if log := n.logs("deployment/kaas-canary"); strings.Contains(log, "warning") {
		t.Errorf("the canary warns:\n%s", log)
	}
	n.install(values)
	n.eventually("the canary has deleted its topic", func() bool {
		return !strings.Contains(n.kubectl("exec", "kaas-0", "--", "/kaas", "topics"), "kaas-drill-")
	})
}
