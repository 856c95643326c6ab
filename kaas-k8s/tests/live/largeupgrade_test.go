package live

import (
	"os"
	"os/exec"
	"regexp"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// TestUpgradeOfSixBrokersEndsWithinTheTimeoutOfTheNotes has the chart's own pace, which alone
// exceeds Helm's default timeout.
func TestUpgradeOfSixBrokersEndsWithinTheTimeoutOfTheNotes(t *testing.T) {
	testtier.Nightly(t)
	inParallelAtOnce(t)
	n := newNamespace(t, "six-brokers")
	chart := os.Getenv("KAAS_LIVE_CHART")
	if err := n.installFrom(chart, os.Getenv("KAAS_LIVE_IMAGE"), sharedStorage(), "broker.replicaCount=6"); err != nil {
		t.Fatal(err)
	}
	notes, err := run("", "helm", "get", "notes", "kaas", "--namespace", n.name)
	if err != nil {
		t.Fatal(err)
	}
	timeout := regexp.MustCompile(`--wait .*--timeout (\d+m)`).FindStringSubmatch(notes)
	if timeout == nil {
		t.Fatalf("the notes give no timeout for --wait:\n%s", notes)
	}

	began := time.Now()
	upgrade := exec.CommandContext(t.Context(), "helm", "upgrade", "kaas", chart, "--namespace", n.name, "--reuse-values",
		"--set", "broker.podAnnotations.upgraded=once", "--wait", "--timeout", timeout[1])
	if output, err := upgrade.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	t.Logf("the upgrade has taken %s of %s", time.Since(began).Round(time.Second), timeout[1])
	if got := n.get("statefulset/kaas", "{.status.updatedReplicas} {.status.readyReplicas}"); got != "6 6" {
		t.Errorf("updated and ready brokers: %s", got)
	}
}
