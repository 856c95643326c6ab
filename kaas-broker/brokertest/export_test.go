package brokertest

import (
	"maps"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// DecodeCounters counts how often the broker has decoded records or encoded batches since its last
// start, by place in the code. Zero counts and [batch.SiteValidation] are left out. Producing and
// fetching normally count nothing; kaas-codec/batch lists the exceptions.
func (b *Broker) DecodeCounters() map[batch.Site]batch.Counts {
	b.t.Helper()
	r := b.running.Load()
	if r == nil {
		b.t.Fatalf("tripwires: the broker is stopped")
	}
	counts := r.broker.DecodeCounters().Snapshot()
	maps.DeleteFunc(counts, func(site batch.Site, c batch.Counts) bool {
		return c == batch.Counts{} || site == batch.SiteValidation
	})
	return counts
}
