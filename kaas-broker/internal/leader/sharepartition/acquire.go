package sharepartition

import (
	"context"
	"errors"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/worktime"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/groupconfig"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// maxReads is how many sections without a deliverable record one call reads, so that a long aborted
// transaction does not delay the response.
const maxReads = 16

// ErrPending means that the state or the records are being loaded. Watch tells when to try again.
var ErrPending = errors.New("share-partition is loading")

// Fetch is one request for records. Acquire subtracts what it takes from the limits.
type Fetch struct {
	// Request guards the reads of files.
	Request *protocol.Request
	Member  string
	// MaxRecords may be exceeded to complete a batch, unless RecordLimit is set (KIP-1206).
	MaxRecords  int64
	RecordLimit bool
	// MaxBytes may be exceeded by the first batch.
	MaxBytes int64
	// Loads has the reads from a file server that Acquire has started.
	Loads *storage.Loads

	acquired bool
	pinned   int64 // bytes of the remote cache
}

// Full reports whether the fetch can take no more records.
func (f *Fetch) Full() bool { return f.MaxRecords <= 0 || f.acquired && f.MaxBytes <= 0 }

// Acquire locks the lowest available records for a member, and returns nil if there are none. added
// is when the member's session added the partition: the state epoch is checked after that, so that a
// new member sees a reset. The errors are ErrPending and those of the log, never the coordinator's.
// After an error nothing is locked.
func (p *Partition) Acquire(ctx context.Context, f *Fetch, added Mark) (*Records, error) {
	if ready, err := p.ready(added); !ready || f.Full() {
		return nil, err
	}
	if !p.lockReading(ctx) {
		return nil, ErrPending
	}
	defer p.unlockReading()
	settings := p.manager.options.Settings(p.source.Group)
	for range maxReads {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if records, again, err := p.acquireOnce(ctx, f, settings); !again {
			return records, err
		}
	}
	p.skipped.Store(true) // more may follow
	return nil, nil
}

// lockReading gives up on a holder that is slow, because it may hang in a read. Later calls then do
// not wait for that holder at all.
func (p *Partition) lockReading(ctx context.Context) bool {
	defer worktime.Pause(ctx)()
	for {
		skipped := p.skipped.Load() // before the attempt, so that the holder's wake-up comes after it
		select {
		case p.reading <- struct{}{}:
			return true
		default:
			if skipped {
				return false
			}
		}
		select {
		case p.reading <- struct{}{}:
			return true
		case <-time.After(maxCheckWait):
			p.skipped.Store(true)
		}
	}
}

func (p *Partition) unlockReading() {
	<-p.reading
	if p.skipped.Swap(false) {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.wakeLocked()
	}
}

func (p *Partition) ready(added Mark) (bool, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.used = time.Now()
	switch {
	case p.phase == failed:
		return false, nil
	case p.phase == loaded && p.confirmed > added:
		return true, nil
	case p.phase == loaded && p.sent < added:
		p.queueWriteLocked()
	}
	p.awaited = true
	return false, ErrPending
}

// acquireOnce reads one section. again means that it has only passed offsets without records.
func (p *Partition) acquireOnce(ctx context.Context, f *Fetch, settings groupconfig.Share) (records *Records, again bool, err error) {
	log, chosen := p.source.Log, p.beginSelection(f, settings)
	if chosen == nil {
		return nil, false, ErrPending
	}
	chosen.skipTo(log.Offsets().LogStart)
	if chosen.wants() {
		if stalled := f.Request.Guard(ctx, func() { records, err = p.read(chosen, f, settings.ReadCommitted) }); stalled != nil {
			if records != nil {
				records.Release()
			}
			return nil, false, stalled
		}
	}
	switch {
	case errors.Is(err, storage.ErrOffsetOutOfRange) && chosen.next() < log.Offsets().LogStart:
		return nil, true, nil
	case errors.Is(err, storage.ErrNotCached):
		err = ErrPending
	}
	if records == nil && len(chosen.skipped) == 0 {
		return nil, false, err
	}
	// The records before an error are delivered. The next read begins at the error, and reports it.
	if err = p.checkClaim(ctx); err == nil {
		err = p.commit(chosen, lock{f.Member, time.Now().Add(settings.LockDuration)})
	}
	switch {
	case records == nil:
		return nil, err == nil, err
	case err != nil:
		records.Release()
		return nil, false, err
	}
	f.MaxRecords, f.MaxBytes, f.acquired = chosen.records, f.MaxBytes-records.Size(), true
	f.pinned += records.section.Pinned()
	return records, false, nil
}

// beginSelection returns nil if the partition has been unloaded.
func (p *Partition) beginSelection(f *Fetch, settings groupconfig.Share) *selection {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.phase != loaded {
		return nil
	}
	l := limits{
		records: f.MaxRecords, deliveryLimit: settings.DeliveryLimit, accompanied: f.acquired,
		capacity: min(int64(settings.MaxLocks)-p.ranges.unfinished, maxUnfinished-p.manager.unfinished.Load()),
	}
	if !f.RecordLimit {
		l.overshoot = maxOvershoot
	}
	p.full = p.full || l.capacity <= 0
	return p.ranges.selection(l)
}

func (p *Partition) commit(chosen *selection, l lock) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.phase != loaded {
		return ErrPending
	}
	p.ranges.acquire(chosen, l)
	p.changedLocked(tally{})
	if len(chosen.acquired) == 0 { // otherwise the skipped offsets are stored when the locks end
		p.storeLocked()
	}
	return nil
}
