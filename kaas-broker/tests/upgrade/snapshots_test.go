package upgrade

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// The fixtures contain these names, so they cannot change.
const (
	keptSnapshot = "kept"
	clonedTopic  = "cloned" // of payments, with a transaction open
)

// useSnapshots leaves a snapshot, the time of a backup, and a clone.
func (w *workload) useSnapshots() {
	const backedUp, century = "backed-up", "876000h"
	for _, name := range []string{backedUp, keptSnapshot} {
		w.command("snapshots", "create", name, "--keep", century)
	}
	w.command("snapshots", "delete", backedUp, "--backed-up")
	w.command("topics", "clone", payments.topic, clonedTopic)
}

func (c *client) snapshots(observation) (found lines) {
	list := resultOf[adminapi.SnapshotList](c, "snapshots", "list")
	for _, s := range list.Snapshots {
		found.addf("%s of %s until %s: %d partitions, %d bytes, error '%s'",
			s.Name, s.Created.UTC().Format(time.RFC3339), s.Expires.UTC().Format(time.RFC3339), s.Partitions, s.Bytes, s.Error)
	}
	found.addf("last backup of %s", list.LastBackup.UTC().Format(time.RFC3339))
	return found
}

func (f *fixture) continueSnapshots(c *client) {
	c.command("topics", "clone", payments.topic, "from-snapshot", "--snapshot", keptSnapshot)
	for _, p := range []partition{{clonedTopic, 0}, {"from-snapshot", 0}} {
		// The source has a batch of this producer with the same sequence.
		sender := producer{ID: f.Producers[toCommit].ID, Epoch: f.Producers[toCommit].Epoch}
		c.produce(batch{to: p, from: &sender, at: f.Started, records: []string{"own=1"}})
		must.Succeed(c.t, difference("records of "+p.topic, c.committed(p), lines{"committed=1", "own=1"}))
	}
}
