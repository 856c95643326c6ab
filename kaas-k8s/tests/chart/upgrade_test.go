package chart

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// releasedChart unpacks the chart of a released commit.
func releasedChart(t *testing.T, commit string) string {
	t.Helper()
	dir := t.TempDir()
	const script = `git -C ../../.. archive "$0:deploy/helm/kaas" | tar -x -C "$1" --exclude crds`
	unpack := exec.CommandContext(t.Context(), "bash", "-o", "pipefail", "-c", script, commit, dir)
	if output, err := unpack.CombinedOutput(); err != nil {
		t.Skipf("needs the commit %s: %v\n%s", commit, err, output)
	}
	return dir
}

// keepsRefusing also covers a restore without status, which no StatefulSet has on this API server.
func (c cluster) keepsRefusing(t *testing.T) {
	const namespace, store = "retried", "remoteStorage.url=s3://cold/kaas"
	c.namespace(t, namespace)
	c.mustInstall(t, "kaas", namespace, store)
	for range 2 {
		c.mustRefuse(t, "claim kaas-data with other", "kaas", namespace, store, "storage.existingClaim=other")
		c.mustRefuse(t, "would remove the remote store", "kaas", namespace, "broker.replicaCount=1")
		c.MustKubectl(t, "", "scale", "statefulset/kaas", "--namespace", namespace, "--replicas=0")
	}
}

func (c cluster) refusesClaimChange(t *testing.T) {
	volumes := []string{"storage.controlPlane.enabled=true", "storage.pool[0].name=bulk", "storage.pool[0].size=1Gi"}
	installed := slices.Concat(volumes, []string{"storage.existingClaim=saved"})
	with := func(values ...string) []string { return slices.Concat(installed, values) }
	c.namespace(t, "from-release")
	c.play(t, "from-release", "released "+strings.Join(installed, " "))
	c.mustRefuse(t, "claim saved with kaas-data", "kaas", "from-release", volumes...)
	c.mustRefuse(t, "storage.replaceClaims={kaas-cluster,kaas-vol-bulk}", "kaas", "from-release", with("fullnameOverride=other")...)
	c.mustInstall(t, "kaas", "from-release", with(trustAll)...)

	const namespace = "replaced"
	c.namespace(t, namespace)
	c.mustInstall(t, "kaas", namespace, volumes...)
	c.mustRefuse(t, "set storage.existingClaim to kaas-data", "kaas", namespace, "fullnameOverride=other")
	c.mustRefuse(t, "claim kaas-data with saved", "kaas", namespace, with("storage.replaceClaims={another}")...)
	c.mustRefuse(t, "claim kaas-cluster with x", "kaas", namespace, "storage.controlPlane.move=true", "storage.controlPlane.existingClaim=x")
	c.mustInstall(t, "kaas", namespace, with("storage.replaceClaims={kaas-data}")...)
	// Another name with the same claims, and without the pool's volume.
	c.mustInstall(t, "kaas", namespace, "fullnameOverride=other", "storage.existingClaim=saved",
		"storage.controlPlane.enabled=true", "storage.controlPlane.existingClaim=kaas-cluster", "storage.replaceClaims={kaas-vol-bulk}")
}

// docs/operate/restore.md creates the claims with kubectl, which then owns their fields.
func (c cluster) upgradesRestoredClaims(t *testing.T) {
	testtier.Nightly(t)
	const namespace = "restored"
	c.namespace(t, namespace)
	c.mustInstall(t, "kaas", namespace)
	backup := c.MustKubectl(t, "", "get", "pvc", "kaas-data", "--namespace", namespace, "-o", "json")
	backup = c.MustKubectl(t, backup, "patch", "--local", "-f", "-", "--type=merge", "-o", "json", "-p",
		`{"metadata": {"uid": null, "resourceVersion": null, "finalizers": null, "labels": {"helm.sh/chart": "kaas-0.0.1"}}}`)
	if _, message, ok := runHelmOn(t, c.kubeconfig, "uninstall", "kaas", "--namespace", namespace); !ok {
		t.Fatal(message)
	}
	c.MustKubectl(t, "", "patch", "pvc", "kaas-data", "--namespace", namespace, "--type=merge", "-p", `{"metadata": {"finalizers": null}}`)
	c.MustKubectl(t, "", "delete", "pvc", "kaas-data", "--namespace", namespace)
	c.MustKubectl(t, backup, "create", "-f", "-")

	for _, version := range []string{"0.0.1", "99.0.0"} {
		if message, ok := c.installChart(t, chartOfVersion(t, version), "kaas", namespace); !ok {
			t.Fatalf("version %s: %s", version, message)
		}
	}
}

// chartOfVersion copies the chart, and gives it and its application another version.
func chartOfVersion(t *testing.T, version string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(chartDir)); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "Chart.yaml")
	text, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(file, regexp.MustCompile(`(?m)^(version|appVersion):.*`).ReplaceAll(text, fmt.Appendf(nil, "$1: %s", version)), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}
