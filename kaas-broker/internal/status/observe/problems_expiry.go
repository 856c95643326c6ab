package observe

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// expiryProblems lists the soft-deleted topics whose names are in use again. Their loss is easy to
// miss, because clients find a healthy topic.
func (b *Broker) expiryProblems() (f findings) {
	topics := b.Catalog.Snapshot()
	deleted, _ := b.Cluster.Topics().SoftDeleted() // only the active controller knows them
	for _, t := range deleted {
		if live, found := topics.ByName(t.Name); found && live.ID != t.ID && !t.Paused && !live.Mirror.Follows() {
			f.topicf(declare.RecordsExpiring, t.Name, `topic %s was deleted and created again, and its earlier records expire at %s. `+
				`To get them back, run "kaas topics restore --id %s -- %[1]s".`, t.Name, t.Expires.UTC().Truncate(time.Minute).Format(time.RFC3339), t.ID)
		}
	}
	return f.abridged()
}
