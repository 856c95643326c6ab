package limits_test

import (
	"runtime/debug"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/limits"
)

// fill lets each consumer take all that it may, beginning with one of them.
func fill(b *limits.MemoryBudget, first limits.Consumer) (total int64) {
	for _, c := range append([]limits.Consumer{limits.Cached, first}, limits.Consumers()...) {
		used := max(b.Used(c), b.Limit(c))
		total += used - b.Used(c)
		b.Track(c, func() int64 { return used })
	}
	return total
}

func TestStateAndRequestsFitTheMemoryTogether(t *testing.T) {
	for _, memory := range []int64{128 << 20, 1 << 30, 64 << 30} {
		for _, first := range limits.Consumers() {
			b := limits.NewMemoryBudget(memory)
			if total := fill(b, first) + b.Requests(); total > memory*9/10 {
				t.Errorf("%d of %d bytes are given out after %s", total, memory, first)
			}
			if b.Used(limits.Connections) < memory/16 || b.Used(limits.Members) == 0 || b.Used(limits.Coordinator) == 0 {
				t.Errorf("%s have locked others out of %d bytes", first, memory)
			}
		}
	}
}

func TestStoredStateMayOverdrawTheBudget(t *testing.T) {
	b := limits.NewMemoryBudget(1 << 30)
	fill(b, limits.Coordinator)
	if spare := b.TakeoverLimit(limits.Coordinator) - b.Used(limits.Coordinator); spare <= 0 {
		t.Errorf("%d bytes are left for a takeover", spare)
	}
}

func TestMemoryFollowsTheLimitOfTheRuntime(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(900 << 20))
	if got := limits.UsableMemory(); got != 1000<<20 {
		t.Errorf("got %d bytes, want 1000 MiB", got)
	}
}
