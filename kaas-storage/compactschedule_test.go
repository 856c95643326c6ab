package storage

import (
	"errors"
	"testing"
)

// A pass has found the partition worth a retry, but it no longer is when its turn comes.
func TestCompactionErrorEndsWhenNothingIsLeftToRetry(t *testing.T) {
	p := newStepped(t).Partition
	config := p.Config()
	config.Compact = true
	p.SetConfig(config)
	p.engine.compactionFailed(p, errors.New("the disk is broken"))
	p.upkeep.compactions.failing[p] = compactionFailure{} // The backoff is over.

	p.engine.compactOne(p)
	p.engine.compactDue(p.upkeep.compactions, []*Partition{p})
	if err := p.CompactionError(); err != nil {
		t.Errorf("a partition with nothing to compact reports: %v", err)
	}
}
