package observe

import (
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// repairProblems lists what a repair, by a command or by a leader, has left to the operator.
func (b *Broker) repairProblems() (f findings) {
	topics := b.Catalog.Snapshot()
	f = pausedTopics(topics)
	deleted, _ := b.Cluster.Topics().SoftDeleted() // only the active controller knows them
	for _, t := range deleted {
		if t.Paused {
			f.topicf(declare.CleanupPaused, t.Name, `soft-deleted topic %s does not expire, because its deletion may be outdated. `+
				`Run "kaas topics restore --id %s -- %[1]s" while no other topic has its name, and then keep it or delete it again.`, t.Name, t.ID)
		}
	}
	for _, r := range b.Partitions.Restored() {
		const message = "partition %s: %s. Find the program that removes files from the volume."
		if t, exists := topics.ByID(r.Key.Topic); exists {
			f.topicf(declare.FileRemoved, t.Name, message, r.Partition, r.Reason)
		} else if r.Key.IsSlot() {
			f.addf(declare.FileRemoved, message, r.Partition, r.Reason)
		}
	}
	return f.abridged()
}

func pausedTopics(topics *catalog.Snapshot) (f findings) {
	if topics.Counts().CleanupPaused == 0 {
		return nil
	}
	for _, t := range topics.Topics() {
		if t.Effective.CleanupPaused && !topicconfig.IsCleanupPaused(t.Overrides) {
			f.topicf(declare.CleanupPaused, t.Name, `retention and compaction of topic %s are off, because one of their settings is invalid. `+
				`Set it again with "kaas topics alter".`, t.Name)
		} else if t.Effective.CleanupPaused {
			f.topicf(declare.CleanupPaused, t.Name, `retention and compaction of topic %s are off. Check its settings, and confirm them with "%s".`,
				t.Name, topicconfig.ResumeCommand(t.Name))
		}
	}
	return f
}
