package recovery

import (
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
)

// Progress tells a slow takeover from one that hangs. A takeover that waits for others on its
// volume makes no step of its own, so their steps then count as its progress. The takeover writes
// Progress, and one other goroutine may call Poll.
type Progress struct {
	volume *volume.Volume

	steps           atomic.Int64 // the calls of Step
	waiting         atomic.Bool  // for a permit, space or bandwidth, which other takeovers are using
	scanning        atomic.Bool  // it reads a journal, or waits for another takeover that does
	measured, total atomic.Int64 // see Poll

	// These are steps, Volume.TakeoverSteps and Volume.ScannedEntries at the last Poll.
	polledOwn, polledAll, polledEntries int64
}

// NewProgress describes a takeover that waits for its permit.
func NewProgress(v *volume.Volume) *Progress {
	p := &Progress{volume: v, polledAll: v.TakeoverSteps.Load(), polledEntries: v.ScannedEntries.Load()}
	p.waiting.Store(true)
	return p
}

// Step notes that a file call or a wait has ended.
func (p *Progress) Step() {
	p.waiting.Store(false)
	p.scanning.Store(false)
	p.steps.Add(1)
	p.volume.TakeoverSteps.Add(1)
}

// Poll reports whether the takeover, or one that it waits for, has advanced since the last call.
// measured and total say how far Takeover.listSegments is with finding the sizes of the log's
// segments.
func (p *Progress) Poll() (measured, total int, advanced bool) {
	own := p.steps.Load()
	all := p.volume.TakeoverSteps.Load()
	entries := p.volume.ScannedEntries.Load()
	waiting := p.waiting.Load()
	othersAdvanced := waiting && all != p.polledAll
	scanAdvanced := (waiting || p.scanning.Load()) && entries != p.polledEntries
	advanced = own != p.polledOwn || othersAdvanced || scanAdvanced
	p.polledOwn = own
	p.polledAll = all
	p.polledEntries = entries
	return int(p.measured.Load()), int(p.total.Load()), advanced
}
