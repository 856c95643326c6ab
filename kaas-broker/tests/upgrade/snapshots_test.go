package upgrade

import (
	"bytes"
	"errors"
	"io/fs"
	"math"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// The fixtures contain these names, so they cannot change.
const (
	keptSnapshot = "kept"
	clonedTopic  = "cloned" // of payments, with a transaction open
)

func (c *client) admin() *admin.Client { return admin.New(c.kafka42().kafka, timeout) }

func (c *client) clone(request adminapi.CloneTopic) {
	c.t.Helper()
	if outcome := c.admin().CloneTopic(c.t.Context(), request, func(string) {})[0]; !outcome.Done {
		c.t.Fatalf("%+v: %+v", request, outcome)
	}
}

// useSnapshots leaves a snapshot, the time of a backup, and a clone.
func (w *workload) useSnapshots() {
	const backedUp, century = "backed-up", 100 * 365 * 24 * time.Hour
	cluster := w.admin()
	for _, name := range []string{backedUp, keptSnapshot} {
		_, err := cluster.CreateSnapshot(w.t.Context(), name, adminapi.CreateSnapshot{Keep: century}, func(string) {})
		must.Succeed(w.t, err)
	}
	deletion := adminapi.SnapshotChange{Name: backedUp, Delete: &adminapi.DeleteSnapshot{BackedUp: true}}
	if outcome := cluster.ChangeSnapshot(w.t.Context(), deletion, false); !outcome.Done {
		w.t.Fatalf("%+v", outcome)
	}
	w.clone(adminapi.CloneTopic{Source: payments.topic, Target: clonedTopic})
}

func (c *client) snapshots(observation) (found lines) {
	list, err := c.admin().Snapshots(c.t.Context(), adminapi.SnapshotQuery{})
	must.Succeed(c.t, err)
	for _, s := range list.Snapshots {
		found.addf("%s of %s until %s: %d partitions, %d bytes, error '%s'",
			s.Name, s.Created.UTC().Format(time.RFC3339), s.Expires.UTC().Format(time.RFC3339), s.Partitions, s.Bytes, s.Error)
	}
	found.addf("last backup of %s", list.LastBackup.UTC().Format(time.RFC3339))
	return found
}

func (f *fixture) continueSnapshots(c *client) {
	c.clone(adminapi.CloneTopic{Source: payments.topic, Target: "from-snapshot", Snapshot: keptSnapshot})
	for _, p := range []partition{{clonedTopic, 0}, {"from-snapshot", 0}} {
		// The source has a batch of this producer with the same sequence.
		sender := producer{ID: f.Producers[toCommit].ID, Epoch: f.Producers[toCommit].Epoch}
		c.produce(batch{to: p, from: &sender, at: f.Started, records: []string{"own=1"}})
		must.Succeed(c.t, difference("records of "+p.topic, c.committed(p), lines{"committed=1", "own=1"}))
	}
}

// A release must ignore the coordinator's record of its uptime, and the mark of a deleted clone.
func TestReleaseIgnoresTheMarksOfExpiry(t *testing.T) {
	harness.NeedKaas(t)
	for _, release := range harness.Releases(t) {
		if !release.HasSnapshots() {
			continue
		}
		t.Run(release.String(), func(t *testing.T) {
			dir := t.TempDir()
			broker := harness.Start(t, harness.Options{Rollback: !release.HasLevel5(), Dir: dir, Overrides: map[string]string{
				"kaas.topic.soft.delete.ms": "3600000", "transactional.id.expiration.ms": "1000", // for a record each second
			}})
			kaas := func(line, want string) {
				t.Helper()
				result := harness.Command{Program: harness.Binary(t), Arguments: append(strings.Fields(line), "-b", broker.Bootstrap())}.Try(t)
				if result.Status != 0 || !strings.Contains(result.Output, want) {
					t.Fatalf("kaas %s does not print %q: %+v", line, want, result)
				}
			}
			kaas("produce -t orders one two", "")
			kaas("groups reset-offsets billing -t orders --to 1", "")
			kaas("topics clone orders copy", "")
			kaas("topics delete copy", "")
			harness.Eventually(t, timeout, func() error { return findInLogs(dir, strconv.Itoa(math.MinInt64)) })
			broker.Stop(t)

			for _, binary := range []string{release.Binary(t), harness.Binary(t)} {
				broker.ResumeAs(t, binary)
				kaas("groups describe billing -o json", `"lag": 1`)
				kaas("topics list --deleted", "copy")
				broker.Stop(t)
			}
		})
	}
}

func findInLogs(dir, text string) error {
	logs, _ := fs.Glob(os.DirFS(dir), "__cluster/*/*/*.log")
	for _, name := range logs {
		if content, _ := fs.ReadFile(os.DirFS(dir), name); bytes.Contains(content, []byte(text)) {
			return nil
		}
	}
	return errors.New("no coordinator partition has " + text)
}
