package upgrade

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/backupstate"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/dirlock"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// lastWithoutStoredSafeguards is v0.0.8.
const lastWithoutStoredSafeguards = lastWithoutCommitQueue

// The volume has a refused Helm release, a stored transaction marker and a verdict on a repository.
func TestReleaseIgnoresAndKeepsStoredSafeguards(t *testing.T) {
	harness.NeedKaas(t)
	dir := t.TempDir()
	broker := harness.Start(t, harness.Options{Dir: dir, Overrides: map[string]string{"kaas.topic.soft.delete.ms": "3600000"}})
	kaas := func(line, want string) {
		t.Helper()
		result := harness.Command{Program: harness.Binary(t), Arguments: append(strings.Fields(line), "-b", broker.Bootstrap())}.Try(t)
		if result.Status != 0 || !strings.Contains(result.Output, want) {
			t.Fatalf("kaas %s does not print %q: %+v", line, want, result)
		}
	}
	c, orders := connect(t, broker.Bootstrap()), partition{"orders", 0}
	kaas("produce -t orders one", "")
	payments := c.newProducer(new("payments"))
	c.transact(batch{to: orders, from: payments, at: time.Now(), records: []string{"k=two"}}, "billing", orders, 1)
	kaas("topics delete orders", "")
	broker.Stop(t)
	flipManifests(t, dir)
	broker.Resume(t)
	c.end(payments, true)
	broker.Stop(t)
	flipManifests(t, dir)
	if markers, _ := filepath.Glob(filepath.Join(dir, "orders/*/0/marker.*")); len(markers) == 0 {
		t.Fatal("no marker is stored")
	}
	production, err := lockAs(t, dir, "production/kaas")
	must.Succeed(t, err)
	expectStagingRefused(t, dir)
	production.Close()
	cluster, verdict := openDir(t, filepath.Join(dir, "__cluster")), []string{"check:1:" + backupstate.Damaged}
	must.Succeed(t, backupstate.Write(cluster, backupstate.State{Series: []backupstate.Series{{Name: "check:1", Own: verdict}}}))

	broker.ResumeAs(t, lastWithoutStoredSafeguards.Binary(t))
	kaas("topics restore orders", "")
	kaas("produce -t orders three", "")
	kaas("consume -e -t orders --isolation-level read_uncommitted", "one\ntwo\nthree\n")
	if stable := c.listOffset(orders, latest, readCommitted); stable != 1 {
		t.Errorf("the last stable offset is %d, but the manual says that the transaction stays open", stable)
	}
	kaas("snapshots create nightly", "")
	kaas("snapshots delete nightly --backed-up", "") // rewrites backup.json
	kaas("status", "No problems.")
	broker.Stop(t)

	expectStagingRefused(t, dir)
	if state, err := backupstate.Read(cluster); err != nil || state.LastBackup.IsZero() || !slices.Equal(state.Own("check:1"), verdict) {
		t.Errorf("the backup state is %+v, %v", state, err)
	}
	broker.ResumeAs(t, harness.Binary(t))
	kaas("consume -e -t orders --isolation-level read_committed", "one\ntwo\nthree\n")
}

// flipManifests damages the topic orders. A second call undoes that.
func flipManifests(t *testing.T, dir string) {
	t.Helper()
	files, _ := filepath.Glob(filepath.Join(dir, "orders/*/0/manifest.*"))
	for _, file := range files {
		content, err := os.ReadFile(file)
		must.Succeed(t, err)
		content[64] ^= 1
		must.Succeed(t, os.WriteFile(file, content, 0o600))
	}
}

func expectStagingRefused(t *testing.T, dir string) {
	t.Helper()
	if _, err := lockAs(t, dir, "staging/kaas"); !errors.Is(err, clusterdir.ErrInUse) {
		t.Fatalf("the second release gets %v", err)
	}
}

func lockAs(t *testing.T, dir, deployment string) (*dirlock.Lock, error) {
	t.Helper()
	return dirlock.Shared(t.Context(), dirlock.InDeployment("broker_0", deployment), dirlock.Directory{Path: dir, Root: openDir(t, dir)})
}

func openDir(t *testing.T, path string) vfs.Dir {
	t.Helper()
	disk, err := vfs.OS(path)
	must.Succeed(t, err)
	dir, err := disk.OpenDir(".")
	must.Succeed(t, err)
	t.Cleanup(func() { _ = dir.Close() })
	return dir
}
