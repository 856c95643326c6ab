package upgrade

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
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
