package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

func delegatingRig(t *testing.T) *harness.Rig {
	t.Helper()
	rig := harness.FindRig(t)
	rig.NeedDirectoryDelegations(t)
	return rig
}

func TestDirectoryDelegationsAreReportedOnNFS(t *testing.T) {
	rig := delegatingRig(t)
	requireReport(t, rig.Start(t, harness.Options{}))
	holderAndTaker := checkStorage(t, rig)
	requireRemedies(t, "check-storage", holderAndTaker)
	if !strings.Contains(holderAndTaker, "This volume fences") {
		t.Errorf("check-storage:\n%s", holderAndTaker)
	}
}

func TestParameterIsSwitchedOnUnderABrokerOnNFS(t *testing.T) {
	rig := delegatingRig(t)
	switchOn := rig.SwitchDelegationsOffOnClients(t)
	c := rig.StartCluster(t, 2, harness.Options{})
	requireNoReport(t, c)
	switchOn()
	newPausedLeader(t, c).play()
}

// The brokers read Y only while they get their delegations, and N at the deciding check. The server
// grants none at their start, so the probe finds nothing.
func TestParameterIsSwitchedOffUnderABrokerOnNFS(t *testing.T) {
	rig := delegatingRig(t)
	showParameter := hideParameter(t, rig)
	grant := rig.WithholdDelegations(t)
	c := rig.StartCluster(t, 2, harness.Options{})
	requireNoReport(t, c)
	showParameter("Y")
	grant()
	p := newPausedLeader(t, c)
	showParameter("N")
	p.play()
}

// hideParameter mounts a file with N over the parameter, whose real value stays Y. The result changes
// that file.
func hideParameter(t *testing.T, rig *harness.Rig) (show func(value string)) {
	t.Helper()
	rig.OnAllClients(t, "echo N >/tmp/parameter; mount --bind /tmp/parameter "+harness.DelegationsParameter)
	t.Cleanup(func() { rig.OnAllClients(t, "umount -l "+harness.DelegationsParameter) })
	return func(value string) { rig.OnAllClients(t, "echo "+value+" 1<>/tmp/parameter") }
}

func TestServerBeginsToDelegateUnderABrokerOnNFS(t *testing.T) {
	rig := delegatingRig(t)
	grant := rig.WithholdDelegations(t)
	c := rig.StartCluster(t, 2, harness.Options{})
	requireNoReport(t, c)
	grant()
	newPausedLeader(t, c).play()
}

// The brokers read N while their kernels use delegations.
func TestWronglyTrustedKernelOnNFS(t *testing.T) {
	rig := delegatingRig(t)
	hideParameter(t, rig)
	c := rig.StartCluster(t, 2, harness.Options{})
	requireReport(t, c.Brokers[0])
	newPausedLeader(t, c).play()
}

// This build of kaas always trusts a forced statx.
func TestTrialsFindACachedCheckOnNFS(t *testing.T) {
	delegatingRig(t)
	t.Setenv("KAAS_BIN", buildWithCachedCheck(t))
	rig := harness.FindRig(t)
	// With this setting the brokers go on after their verdict, so the cluster starts.
	c := rig.StartCluster(t, 2, harness.Options{Overrides: map[string]string{"kaas.storage.allow.unsafe": "true"}})
	harness.Eventually(t, waitTimeout, func() error {
		for _, b := range c.Brokers {
			if strings.Contains(b.Log(), "has removed its claim") {
				return nil
			}
		}
		return errors.New("no trial has failed")
	})
	output := checkStorage(t, rig)
	if !strings.Contains(output, "directory delegations can hide") || !strings.Contains(output, "Do not keep logs") {
		t.Errorf("check-storage:\n%s", output)
	}
}

func buildWithCachedCheck(t *testing.T) string {
	t.Helper()
	const rule = "!mount.trust.statxSuffices()"
	original := filepath.Join(harness.Root(t), "kaas-storage", "vfs", "osclaim_linux.go")
	source, err := os.ReadFile(original)
	if err != nil || strings.Count(string(source), rule) != 1 {
		t.Fatalf("%s must have %q once: %v", original, rule, err)
	}
	dir := t.TempDir()
	changed, overlay, binary := filepath.Join(dir, "changed.go"), filepath.Join(dir, "overlay.json"), filepath.Join(dir, "kaas")
	replacements, err := json.Marshal(map[string]map[string]string{"Replace": {original: changed}})
	err = errors.Join(err,
		os.WriteFile(changed, []byte(strings.Replace(string(source), rule, "false", 1)), 0o600),
		os.WriteFile(overlay, replacements, 0o600))
	if err != nil {
		t.Fatal(err)
	}
	harness.Command{
		Program: "go", Arguments: []string{"build", "-overlay", overlay, "-ldflags=-w", "-o", binary, "./kaas-broker/cmd/kaas"},
		Dir: harness.Root(t), Env: []string{"GOWORK=auto", "CGO_ENABLED=0"}, Timeout: waitTimeout,
	}.Run(t)
	return binary
}

// checkStorage runs the check between two machines, and returns the taker's report.
func checkStorage(t *testing.T, rig *harness.Rig) string {
	t.Helper()
	command := "kaas check-storage /data --freeze 3s --peer " + strings.ToLower(t.Name()) + " --role "
	for client := range 2 {
		rig.InstallKaas(t, client+1)
	}
	rig.Do(t, "spawn", "-u", "c1", t.Name(), "--", "sh", "-c", command+"holder")
	return rig.OnClient(t, 2, command+"taker 2>&1 || true")
}

var delegationsMetric = regexp.MustCompile(`(?m)^kaas_log_dir_delegations\{.*volume="default".*\} 1$`)

// requireReport wants the warning in all places where operators look.
func requireReport(t *testing.T, b *harness.Broker) {
	t.Helper()
	harness.Eventually(t, waitTimeout, func() error {
		if !strings.Contains(b.Log(), "directory delegations are in use") {
			return errors.New("the log has no warning")
		}
		if metrics, err := b.TryMetrics(); !delegationsMetric.MatchString(metrics) {
			return errors.Join(errors.New("the metric is not 1"), err)
		}
		return nil
	})
	requireRemedies(t, "the log", b.Log())
	report, err := b.Health()
	if err != nil || report.Status != "ok" {
		t.Errorf("status %q: %v", report.Status, err)
	}
	requireRemedies(t, "/healthz", fmt.Sprint(report.FileSystems))
	doctor := harness.Command{Program: harness.Binary(t), Arguments: []string{"doctor", "-b", b.Bootstrap()}}.Try(t)
	requireRemedies(t, "the doctor", doctor.Output)
}

func requireNoReport(t *testing.T, c *harness.Cluster) {
	t.Helper()
	for _, b := range c.Brokers {
		report, err := b.Health()
		if err != nil || len(report.FileSystems) == 0 || strings.Contains(fmt.Sprint(report.FileSystems), "delegations") {
			t.Errorf("file systems %+v: %v", report.FileSystems, err)
		}
	}
}

func requireRemedies(t *testing.T, where, text string) {
	t.Helper()
	for _, remedy := range []string{"fs.leases-enable=0", "directory_delegations=N"} {
		if !strings.Contains(text, remedy) {
			t.Errorf("%s lacks %s:\n%s", where, remedy, text)
		}
	}
}
