package storage

import (
	"context"
	"iter"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-storage/internal/claim"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/producers"
	"github.com/kaas-rs/kaas/kaas-storage/internal/recovery"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
)

// Partition is one log, led by this process at one epoch. It ends when another leader takes over,
// when a file operation fails or takes too long, or when it is closed; a new leadership is a new
// Partition. All methods are safe for concurrent use.
//
// Lock order: checkpointer.maintenance, which serializes the writers of the manifest, then mu, then
// the locks inside segments. mu is never held across a file operation. maintenance is, so it is a
// channel, and a wait for it ends with the context or the leadership. A caller that waits for
// Snapshot.Release has neither lock.
type Partition struct {
	engine *Engine
	volume *volume.Volume
	upkeep *volumeUpkeep // the background work that the volume's partitions share
	dir    *claim.Dir
	label  string
	claim  *claim.Claim
	checks checkGate   // lets concurrent callers share one claim check
	onEnd  func(error) // see TakeOptions.Ended

	confirmConfig func(context.Context) (Config, error) // see TakeOptions.ConfirmConfig

	essential bool  // see TakeOptions.Essential
	previous  Epoch // see PreviousEpoch

	checkpointer checkpointer                // writes the manifest
	completion   completion                  // writes a lazy takeover's postponed manifest
	remover      remover                     // applies retention and unlinks files
	journaling   journaling                  // binds the partition to a journal
	mirror       mirroring                   // tracks the copying of a source's log
	tier         tiering                     // uses the remote store
	loader       loader                      // reads in the background; see Loads
	snapshots    pendingSnapshots            // the snapshots that have yet to link the files
	damage       damagedFiles                // the damage that has been found
	uncompacted  atomic.Pointer[uncompacted] // see CompactionError
	lastSearch   atomic.Pointer[lastSearch]  // nil until a search by time has found a record
	repaired     *Repair                     // see Repaired

	// Readers use these without a lock.
	config    atomic.Pointer[Config]
	segments  atomic.Pointer[[]*segment.Segment] // ascending by base; copied on change, except for an append
	logStart  atomic.Int64
	watermark atomic.Int64 // the high watermark: the offset after the last readable record
	logEnd    atomic.Int64 // written under mu
	toCache   atomic.Int64 // bytes of further writes that go to the tail cache; see cachedAfterRead

	mu           sync.Mutex
	err          error            // why the leadership ended
	ended        chan struct{}    // closed when err is set
	suspended    suspension       // set once a commit has found no space
	handover     bool             // Handover has begun, so no further appends
	paused       bool             // no appends until a move or ResetMirror has ended or failed
	active       *segment.Segment // nil: the next append begins a segment
	producers    producers.Table
	transactions *producers.Transactions
	admission    producerAdmission
	epochs       manifest.LeaderEpochs
	committer    *committer // takes appends to the disk
	lastOwn      ownEnd
	watchers     map[chan<- struct{}]struct{} // see Watch
	onChange     map[*func()]struct{}         // see OnChange
	tidying      bool                         // idle files are being closed
	generation   uint32                       // numbers compactions, for the names of their files
	unreadable   int64                        // batches that the last compaction could not read; only compaction uses it

	cleaned   atomic.Int64 // the offset below which compaction has seen every key; written with maintenance
	lingering atomic.Int64 // files that compaction has replaced and a reader's Section keeps open

	quietVisits atomic.Int64 // of housekeeping, in a row; see dormantAfter

	work   sync.WaitGroup // the partition's goroutines, for which close waits
	closed chan struct{}  // see Closed
}

// ownEnd is the last segment of this leader's epoch that has a batch, and its size in bytes. A
// checkpoint stores both as the place of the recovery point.
type ownEnd struct {
	segment *segment.Segment
	size    int64
}

// row returns the segment's entry for the manifest's segment table, or nil without a segment. The
// caller holds Partition.mu.
func (o ownEnd) row() *segment.Row {
	if o.segment == nil {
		return nil
	}
	return new(o.segment.Row())
}

// Offsets is a view of a log's bounds. LogStart <= LastStable <= HighWatermark <= LogEnd.
type Offsets struct {
	LogStart      int64 // first offset that can be read
	LastStable    int64 // end of what read_committed sees: all transactions below are decided
	HighWatermark int64 // end of the records that are acknowledged and readable
	LogEnd        int64 // offset of the next append
}

// newPartition builds a Partition from the result of a takeover. journals are those of the volume,
// and bound is the one that the takeover's manifest names, or nil.
func newPartition(e *Engine, dir *claim.Dir, o TakeOptions, t *recovery.Takeover, journals *journalSet, bound *ownJournal) *Partition {
	p := &Partition{
		engine: e,
		volume: o.Volume.core,
		upkeep: o.Volume.upkeep,
		dir:    dir,
		label:  o.Label,
		claim:  t.Claim,
		onEnd:  o.Ended,
		ended:  make(chan struct{}),
		closed: make(chan struct{}),

		essential:    o.Essential,
		previous:     t.Previous,
		producers:    t.Tail.Producers,
		transactions: t.Tail.Transactions,
		epochs:       t.Tail.Epochs,
		admission:    producerAdmission{since: time.Now()},
		watchers:     make(map[chan<- struct{}]struct{}),
		repaired:     describeRepair(t.Repaired),
	}
	p.checkpointer = checkpointer{p: p, maintenance: make(chan struct{}, 1), manifest: t.Manifest, stored: summarize(t.Manifest, t.ManifestBytes)}
	p.confirmConfig = o.ConfirmConfig
	p.remover.p = p
	p.journaling.p = p
	p.mirror.p = p
	p.snapshots.p = p
	p.committer = newCommitter(p, t.Tail.End)
	// Copies, because a pointer to a field would keep all of o and t in memory.
	p.config.Store(new(o.Config))
	p.segments.Store(new(t.Segments))
	p.logStart.Store(t.Manifest.LogStart)
	p.logEnd.Store(t.Tail.End)
	p.watermark.Store(t.Tail.End)
	p.checkpointer.dirty.limit = p.volume.LongestTail()
	if s := t.Tail.Last(); s != nil {
		// The takeover has copied the tail into segments of this epoch. The last becomes the active
		// one.
		p.active = s
		p.lastOwn = ownEnd{s, s.Size}
		p.checkpointer.dirty = dirtyBytes{bytes: t.Tail.Size(), limit: p.checkpointer.dirty.limit, last: time.Now()}
	}
	p.cleaned.Store(t.Manifest.Cleaned)
	p.damage.found = t.Manifest.Damaged
	p.mirror.state = t.Tail.Mirror
	p.mirror.storedCaughtUp = t.Manifest.Mirror.CaughtUp
	p.mirror.publish()
	p.loader.init(p)
	p.tier.start(p, o.RemotePrefix, t.Manifest)
	p.journaling.journals = journals
	p.journaling.path = o.Path
	p.completion.p = p
	if t.Incomplete {
		// The takeover was lazy: it has not written its manifest. Commits may use the journal only
		// once a manifest names it.
		p.completion.postpone(t.Manifest, bound)
	} else {
		p.journaling.use(bound)
	}
	dir.OnFenced = p.fail
	dir.OnReopen = p.wake
	return p
}

// logger is built for each message, because a stored one costs 600 bytes for each partition.
func (p *Partition) logger() *zerolog.Logger {
	return new(p.engine.options.Logger.With().Str("partition", p.label).Int32("epoch", int32(p.claim.Epoch)).Logger())
}

// Label is the name given at the takeover, for messages.
func (p *Partition) Label() string { return p.label }

// Epoch is this leadership's epoch, which it writes into the batches that it appends.
func (p *Partition) Epoch() Epoch { return p.claim.Epoch }

// PreviousEpoch is the epoch that this leadership took the log over from; after a repair it may be
// 0. Any epochs in between belong to takeovers that failed, or that were lazy (TakeOptions.Lazy)
// and changed nothing.
func (p *Partition) PreviousEpoch() Epoch { return p.previous }

// Offsets returns the log's bounds without taking a lock.
func (p *Partition) Offsets() Offsets {
	// The bounds can move between these loads, so they are clamped to keep their order.
	start := p.logStart.Load()
	high := max(p.watermark.Load(), start)
	stable := max(min(high, p.transactions.FirstUnstable()), start)
	return Offsets{LogStart: start, LastStable: stable, HighWatermark: high, LogEnd: max(p.logEnd.Load(), high)}
}

// Config returns the current configuration.
func (p *Partition) Config() Config { return *p.config.Load() }

// SetConfig replaces the configuration, for later appends and the next retention pass.
func (p *Partition) SetConfig(c Config) {
	p.config.Store(new(c.withDefaults()))
	p.wake()
	p.checkLiteral(c) // may warn of retention settings that have no effect
}

// Size returns the readable bytes of all local segments.
func (p *Partition) Size() int64 {
	var size int64
	for _, s := range *p.segments.Load() {
		size += s.Committed.Load()
	}
	return size
}

// SegmentSizes yields the readable bytes of each local segment, the oldest first. It takes no lock.
func (p *Partition) SegmentSizes() iter.Seq[int64] {
	return func(yield func(int64) bool) {
		for _, s := range *p.segments.Load() {
			if !yield(s.Committed.Load()) {
				return
			}
		}
	}
}

// RolledSegmentSizes is SegmentSizes for the segments that were rolled within a leader epoch. It
// omits the last one, and those that a change of leader or the end of a compaction has closed.
func (p *Partition) RolledSegmentSizes() iter.Seq[int64] {
	return segment.RolledSizes(*p.segments.Load())
}

// EpochForOffset returns the leader epoch under which the record at offset was appended, NoEpoch
// when it is unknown.
func (p *Partition) EpochForOffset(offset int64) Epoch {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.epochs.At(offset)
}

// OffsetForLeaderEpoch answers Kafka's OffsetForLeaderEpoch (KIP-101, KIP-279): the largest known
// epoch that is not above the requested one, and its end offset. (NoEpoch, -1) means unknown. The
// end of the current epoch is the high watermark.
func (p *Partition) OffsetForLeaderEpoch(asked Epoch) (Epoch, int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	epoch, end := p.epochs.End(asked, p.claim.Epoch, p.watermark.Load())
	return epoch, end
}

// PublishedOffsets is Offsets after any commit that is being published. Its high watermark is above
// all records that Read has returned, and all markers that LastStable relies on.
func (p *Partition) PublishedOffsets() Offsets {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.Offsets()
}

// history returns the leader epochs below end, and the mirror state at the log end.
func (p *Partition) history(end int64) (manifest.LeaderEpochs, manifest.Mirror) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.epochs.Below(end), p.mirror.state
}

// sealIfOlder makes the next append roll an active segment of that age. A negative age is no limit.
func (p *Partition) sealIfOlder(age time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s := p.active; s != nil && age >= 0 && time.Since(s.Created) > age {
		s.Sealed = true
	}
}

// doneWith is called after work on a segment. It closes the segment's unused files, so that open
// files do not pile up, unless the segment is active or has unsynced records.
func (p *Partition) doneWith(s *segment.Segment) {
	p.mu.Lock()
	complete := s != p.active && s.End.Load() <= p.committer.synced
	p.mu.Unlock()
	if complete {
		for _, file := range s.Files() {
			file.CloseUnused()
		}
	}
}

// now is the clock for the age of records and producers. It errs on the early side: data that a
// wrong clock keeps too long can be removed later, but a removal is final.
func (p *Partition) now() time.Time { return p.volume.Earlier(p.engine.options.Clock.Now()) }

// enterVolume waits for a permit of the volume, which bounds the concurrent file calls. The caller
// returns it with volume.Leave. The wait has no timeout of its own: a caller that has a deadline
// ends the leadership when that passes, and so ends the wait.
func (p *Partition) enterVolume() error {
	select {
	case p.volume.Permits <- struct{}{}:
		return nil
	case <-p.ended:
		return ErrClosed
	}
}

// withFiles runs look, which reads segment files, with a permit of the volume. It repeats look if a
// file was replaced meanwhile; see unlessReplaced.
func (p *Partition) withFiles(look func() error) error {
	if err := p.enterVolume(); err != nil {
		return err
	}
	defer p.volume.Leave()
	return p.unlessReplaced(look)
}

// withManyFiles is withFiles for a look that may open every segment. That counts as slow work,
// which gets only a part of the volume's permits, so that commits are not starved.
func (p *Partition) withManyFiles(look func() error) error {
	if err := p.acquire(p.engine.ctx, p.volume.SlowWork); err != nil {
		return err
	}
	defer func() { <-p.volume.SlowWork }()
	return p.withFiles(look)
}

// Watch sends to ch, without blocking, whenever the high watermark moves, a load from a file
// server or the remote store ends, or the leadership ends. Give ch a buffer of one. Call stop to
// unregister.
func (p *Partition) Watch(ch chan<- struct{}) (stop func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.watchers[ch] = struct{}{}
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.watchers, ch)
	}
}

// OnChange calls changed once, at the next event that Watch would report, unless stop comes first.
// changed runs under the partition's lock: it must not block, or use the partition.
func (p *Partition) OnChange(changed func()) (stop func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.onChange == nil {
		p.onChange = map[*func()]struct{}{}
	}
	p.onChange[&changed] = struct{}{}
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.onChange, &changed)
	}
}

// notify tells the callers of Watch and OnChange of an event.
func (p *Partition) notify() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.notifyLocked()
}

func (p *Partition) notifyLocked() {
	for changed := range p.onChange {
		(*changed)()
	}
	clear(p.onChange)
	for ch := range p.watchers {
		select {
		case ch <- struct{}{}:
		default:
		}
	}
}
