package storage

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
)

// The refused batch was itself a retry, so its next attempt appends nothing.
func TestDuplicateEndsTheWaitForARefusedBatch(t *testing.T) {
	s := newStepped(t)
	withSequence := func(sequence int32) batch.Batch {
		b := batch.NewBuilder()
		b.ProducerID = 1
		b.ProducerEpoch = 0
		b.BaseSequence = sequence
		b.Add(1000, nil, []byte("a"))
		built, err := b.Build()
		must.Succeed(t, err)
		return built
	}
	s.wait(s.Append(withSequence(0), AppendOptions{}))
	s.NotVerified(withSequence(0))
	s.wait(s.Append(withSequence(0), AppendOptions{}))
	s.wait(s.Append(withSequence(1), AppendOptions{}))
	if end := s.Offsets().LogEnd; end != 3 {
		t.Errorf("the log ends at %d", end)
	}
}
