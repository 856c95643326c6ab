package coordinator_test

import (
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

func TestWriteOffsetMarkerCommitsStagedOffsets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		options, _ := transactional()
		options.Transactions.SkipVerification = true
		p := start(t, prepared(t), options, "g")
		must.Succeed(t, p.stageAs("elsewhere", "g", coordinator.Producer{ID: 7}, commitOf("in", 0, 5)))
		commit := coordinator.Marker{ProducerID: 7, Commit: true, Identity: 3}
		must.Succeed(t, p.WriteOffsetMarker(t.Context(), slot.Of("g", slot.DefaultCount), commit))
		if got := p.fetch("g", at("in", 0)).Offset; got != 5 {
			t.Errorf("offset %d, want 5", got)
		}
		wants(t, p.WriteOffsetMarker(t.Context(), -1, commit), coordinator.ErrNotCoordinator)
	})
}
