package storage

import (
	"cmp"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
)

const (
	// tailBudget is how many bytes a failover of this engine should copy on one file server.
	tailBudget = 16 << 20
	// tailCheckpoints is how many checkpoints may run at once to keep that budget.
	tailCheckpoints = 16
)

// countTails notes how many partitions the margin and the tails must allow for.
func countTails(s *volume.Space, partitions []*Partition) {
	var tails, bytes int64
	for _, p := range partitions {
		tail := p.tailBytes()
		tails, bytes = tails+min(tail, 1), bytes+tail
	}
	s.Partitions.Store(int64(len(partitions)))
	s.Tails.Store(tails)
	s.TailBytes.Store(bytes)
}

func (p *Partition) tailBytes() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.checkpointer.dirty.bytes
}

// shortenTails checkpoints the longest tails while their sum exceeds tailBudget. It skips those whose
// checkpoint would add more than about an eighth to their bytes.
func shortenTails(partitions []*Partition) {
	type tail struct {
		partition *Partition
		bytes     int64
	}
	var long []tail
	total, running := int64(0), 0
	for _, p := range partitions {
		p.mu.Lock()
		if c := &p.checkpointer; c.dirty.checkpointed {
			running++
		} else if total += c.dirty.bytes; c.dirty.bytes >= max(shortTail, 8*c.stored.bytes) && c.mayStartLocked() {
			long = append(long, tail{p, c.dirty.bytes})
		}
		p.mu.Unlock()
	}
	slices.SortFunc(long, func(a, b tail) int {
		return cmp.Or(cmp.Compare(b.bytes, a.bytes), cmp.Compare(a.partition.label, b.partition.label))
	})
	for _, t := range long {
		if total <= tailBudget || running >= tailCheckpoints {
			return
		}
		t.partition.mu.Lock()
		t.partition.checkpointer.startLocked()
		t.partition.mu.Unlock()
		total, running = total-t.bytes, running+1
	}
}
