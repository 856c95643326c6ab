package evidence

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// maxCPUWait is the longest wait that a shortage of CPU explains.
	maxCPUWait = time.Second
	// shortageLasts bridges the gaps between the long waits of an overloaded broker's requests.
	shortageLasts = 10 * time.Second
)

// CPUShortage tells which waits this process causes itself. They must not make it a suspect, because
// its partitions would overload the next broker. The zero value and nil know of no shortage.
type CPUShortage struct {
	last atomic.Pointer[func() time.Time]
}

// Track sets the source of the time of the last shortage.
func (s *CPUShortage) Track(last func() time.Time) { s.last.Store(&last) }

// Explains returns the longest wait that is now attributed to a shortage, or 0.
func (s *CPUShortage) Explains() time.Duration {
	if s == nil {
		return 0
	}
	if last := s.last.Load(); last != nil && time.Since((*last)()) < shortageLasts {
		return maxCPUWait
	}
	return 0
}

// Pauses are the times in which this process did not run.
type Pauses struct {
	All Meter
	// Freezes are those that no shortage of CPU explains.
	Freezes Meter
}

// Watch records the lateness of a timer, until ctx ends.
func (p *Pauses) Watch(ctx context.Context, cpu *CPUShortage) {
	for due := time.Now().Add(Late); retry.Sleep(ctx, Late) == nil; due = time.Now().Add(Late) {
		p.timerFired(due, cpu)
	}
}

func (p *Pauses) timerFired(due time.Time, cpu *CPUShortage) {
	late := time.Since(due)
	if late < Late {
		return
	}
	p.All.Add(due)
	if late > cpu.Explains() {
		p.Freezes.Add(due)
	}
}
