package recovery

import (
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
)

// Progress tells a slow takeover from one that hangs. The takeover writes it, and one other
// goroutine may call Poll.
type Progress struct {
	volume *volume.Volume

	steps           atomic.Int64
	waiting         atomic.Bool  // for a permit or for space, which other takeovers are using
	scanning        atomic.Bool  // it reads a journal, or waits for another takeover that does
	measured, total atomic.Int64 // the progress of Takeover.listSegments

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
func (p *Progress) Poll() (measured, total int, advanced bool) {
	own := p.steps.Load()
	all := p.volume.TakeoverSteps.Load()
	entries := p.volume.ScannedEntries.Load()
	waiting := p.waiting.Load()
	othersAdvanced := waiting && all != p.polledAll
	scanAdvanced := (waiting || p.scanning.Load()) && entries != p.polledEntries
	advanced = own != p.polledOwn || othersAdvanced || scanAdvanced
	p.polledOwn, p.polledAll, p.polledEntries = own, all, entries
	return int(p.measured.Load()), int(p.total.Load()), advanced
}
