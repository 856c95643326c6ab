package repair

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
)

// repairMirror promotes a topic whose row is older than the promotion of one of its partitions,
// because that partition may have accepted writes since.
func (r *repair) repairMirror(t *topic) {
	var following, promoted bool
	for index := range t.row.Partitions {
		if d, found := newest(t.dirs[int32(index)]); found {
			following, promoted = following || d.following, promoted || d.writable
		}
	}
	switch mirror := &t.row.Mirror; {
	case promoted && mirror.Follows():
		mirror.State = assignment.Promoted
		r.reportf("topic %s: was promoted between the snapshots, and no longer follows the mirror %s", t.row.Name, mirror.Name)
	case following && !mirror.Follows():
		r.reportLossf("topic %s: partitions that still followed a mirror are promoted, and may lack the source's last records", t.row.Name)
	}
}

// endTransactions leaves no transaction open, unless its marker will come from a mirror's source.
func (r *repair) endTransactions(ctx context.Context, p *storage.Partition, t *topic, index int32, state *coordinatorState) error {
	report := func(open storage.ProducerState) {
		r.reportLossf("partition %s: aborted the transaction that was open from offset %d (producer %d)", p.Label(), open.TransactionStart, open.ID)
	}
	if p.Following() && !t.row.Mirror.Follows() {
		for _, producer := range p.Producers() {
			if producer.TransactionStart >= 0 {
				report(producer)
			}
		}
		return p.Promote(ctx) // aborts them: this cluster's coordinators know nothing of the source's producers
	}
	commitDecided := func(open storage.ProducerState) bool { return state.commits.Include(open, t.row.ID, index) }
	return p.SettleTransactions(ctx, commitDecided, report)
}
