package damage

import (
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// Without the lost commit marker, the producer's next abort would seem to cover the committed record.
func TestSecondRepairKeepsACommitWhoseMarkerWasLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBroker(t, newDisk(), false)
		p := b.create("p")
		record, marker := b.produce(p, 0, 10), b.end(p, 0, true)
		b.produce(p, -1, 10)
		b.end(p, 0, false) // of a transaction without records here, so the index has no entry
		must.Succeed(t, p.Handover(t.Context()))
		disk := b.stop(faultfs.SurviveAll)
		spoil(t, disk, marker)
		b = newBroker(t, disk, false)
		for round := range 2 {
			p = b.repair("p")
			if !mustConsume(t, p).committed[record] {
				t.Errorf("repair %d has aborted the record: %+v", round+1, p.Repaired())
			}
			must.Succeed(t, p.Handover(t.Context()))
		}
	})
}
