// Package recovery reads what earlier leaders have left, in order to take a log over, verify it,
// repair it or restore it. It needs no running partition.
package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/bandwidth"
	"github.com/kaas-rs/kaas/kaas-storage/internal/claim"
	"github.com/kaas-rs/kaas/kaas-storage/internal/journal"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Options describe a takeover or a repair. Most fields are those of storage.TakeOptions.
type Options struct {
	Volume   *volume.Volume
	Journals *ForeignJournals // nil without a volume
	Path     string
	MinEpoch logdir.Epoch
	Config   SegmentConfig
	// StillAssigned is storage.TakeOptions.Entitled.
	StillAssigned func() error
	// Bind returns the journal that the new manifest names, or nil.
	Bind func() *manifest.JournalReference
	// Progress may be nil.
	Progress *Progress
	// CopyQueue is how long the copies of all takeovers may occupy a file server; 0 is no limit.
	CopyQueue time.Duration

	Lazy        bool
	Repair      bool
	Plan        *Repair
	Following   bool
	MayBeTiered bool // a lost manifest can be rebuilt only after ReadStoredLog
	stored      *storedLog
}

// SegmentConfig is the part of storage.Config that shapes copied and repaired segments.
type SegmentConfig struct {
	SegmentAge    time.Duration
	IndexInterval int
	Compact       bool
}

// Takeover is what the five steps of a takeover produce: a log that one leader may append to.
type Takeover struct {
	Claim    *claim.Claim
	Manifest *manifest.Manifest // the new leader's; written unless Incomplete
	Segments []*segment.Segment // the whole log, ascending; ends with the copy unless that is empty
	Previous logdir.Epoch       // of the manifest that this one succeeds
	Tail     Tail
	Garbage  []string // names of older epochs that no later leader reads
	Dead     []DeadTail
	space    copySpace
	// Incomplete says that the leader has yet to write Manifest: see mayPostpone.
	Incomplete    bool
	ManifestBytes int // 0 if Incomplete
	progress      *Progress
	began         time.Time

	journals     *ForeignJournals // nil without a volume
	scanTurn     pace.Turn
	ReplayedFrom string // the journal that the old manifest named
	Replayed     int64  // records that only that journal had
	Dropped      []DroppedPart
	Repaired     *Repair // nil without TakeOptions.Repair
}

// Take makes this process the leader of a partition. Its goal is a log that has every record that
// any earlier leader has acknowledged, and to which none of them can add an acknowledged record. It
// has five steps, and each relies on the one before:
//
//  1. Claim. claim.Make takes an epoch above every name in the directory, so no file has it yet. A
//     process to which the partition is no longer assigned stops here; see begin.
//  2. Fence. Claim.FenceLowerEpochs removes all lower claims, so no earlier leader passes a check
//     of its claim again. Whatever it has acknowledged was durable before such a check.
//  3. Scan. The manifest and the tail are read through new handles, because older ones may answer
//     from an outdated cache. If the manifest names a journal, that is fenced and read before the
//     tail; see readJournal.
//  4. Copy. The old leader may not have synced the end of its tail, and a sync from another machine
//     does not make up for that. Without a synced copy, a record that this leader serves could
//     vanish in a server crash.
//  5. Commit. The new manifest is written and synced, and the claim is checked after that. A higher
//     leader may have started from the old manifest meanwhile. The check then fails, before any
//     request is served. A lazy takeover writes the manifest later; see mayPostpone.
//
// A takeover may stop at any point. The next one takes a higher epoch, and ignores its files unless
// its manifest is in place.
func Take(ctx context.Context, dir vfs.Dir, o Options) (*Takeover, error) {
	began := time.Now()
	c, err := claim.Make(dir, o.MinEpoch, o.Repair)
	if err != nil {
		return nil, err
	}
	c.OnUnnoticed = o.Volume.NoteNotFencing
	t := &Takeover{Claim: c, began: began, journals: o.Journals, progress: cmp.Or(o.Progress, NewProgress(o.Volume))}
	t.scanTurn = t.copyTurn(context.WithoutCancel(ctx), &o) // other takeovers share the scan
	if err := t.begin(ctx, dir, o); err != nil {
		t.Close()
		t.removeCopy(dir)
		return nil, err
	}
	return t, nil
}

// Close drops the handles of an abandoned takeover. What it wrote is garbage to the next
// leader, and its claim a lower one.
func (t *Takeover) Close() {
	for _, s := range t.Tail.segments {
		s.Close()
	}
	t.Claim.Close()
}

// begin checks that the partition is still assigned to this process, after the claim is made and
// before lower ones are removed. The check must not precede the claim: a successor that arrived
// between the two would see no trace of us, take a lower epoch and be fenced. If the check
// succeeds, any later successor sees our claim and takes a higher epoch. If it fails, the claim
// stays: a used name must not become free again, and the current leader ignores it.
func (t *Takeover) begin(ctx context.Context, dir vfs.Dir, o Options) error {
	if o.StillAssigned != nil {
		if err := o.StillAssigned(); err != nil {
			return fmt.Errorf("take %s: no longer assigned to this process: %w", dir.Path(), err)
		}
	}
	if err := t.awaitJournalFence(ctx); err != nil {
		return t.Claim.Explain(err)
	}
	return t.Claim.Explain(t.succeed(ctx, dir, o))
}

// succeed runs the steps 2 to 5.
func (t *Takeover) succeed(ctx context.Context, dir vfs.Dir, o Options) error {
	fenced := t.journals.fencedJournals() // only a fence before the next listing makes that one complete
	names, err := t.Claim.FenceLowerEpochs()
	if err != nil {
		return err
	}
	if o.Repair {
		// A repair that finds no damage sets no manifest, and the takeover continues as usual.
		if err := t.repair(ctx, dir, o); err != nil || t.Manifest != nil {
			return err
		}
	}
	if err := names.CheckTakeable(dir); err != nil {
		return err
	}
	old, err := manifest.Read(dir, names.Manifests[len(names.Manifests)-1])
	if err != nil {
		return err
	}
	if err := MissedManifest(dir, names, old.Epoch); err != nil {
		return err
	}
	var journaled journal.Records
	if old.Journal != nil {
		if journaled, err = t.readJournal(dir, old); err != nil {
			return err
		}
		if !slices.Contains(fenced, old.Journal.Name) {
			if names, err = t.listAfterFence(dir); err != nil {
				return err
			}
		}
		t.ReplayedFrom = old.Journal.Name
	}
	if err := t.admitCopy(ctx, dir, o.Volume, old, names, len(journaled.Batches)); err != nil {
		return err
	}
	t.Tail = newTail(old, t.Claim.Epoch, o.Config)
	walk := newTailWalk(dir, old, names, func(run []byte) error {
		defer t.progress.Step()
		return t.Tail.append(dir, run)
	})
	walk.turn, t.Tail.turn = t.copyTurn(ctx, &o), t.copyTurn(ctx, &o)
	if err := walk.segments(); err != nil {
		return err
	}
	if err := walk.finish(journaled); err != nil {
		return err
	}
	if err := t.Tail.seal(dir); err != nil {
		return err
	}
	t.Manifest = t.nextManifest(old, o)
	t.Previous = old.Epoch
	t.Replayed = walk.replayed
	t.Incomplete = o.Lazy && t.mayPostpone(dir, old, walk)
	if err := t.commit(ctx, dir, o, names); err != nil {
		return err
	}
	t.saveDropped(dir, walk.dropped())
	t.freeReplaced(dir, old)
	return nil
}

// nextManifest returns the new leader's manifest, once the tail is copied and synced.
func (t *Takeover) nextManifest(old *manifest.Manifest, o Options) *manifest.Manifest {
	m := manifest.Successor(old, t.Claim.Epoch)
	m.Synced = t.Tail.End
	if o.Repair { // it has read the whole log, and found it sound
		m.Damaged = nil
		m.Segments = nil
	}
	return m
}

// commit is step 5: it writes the manifest, unless that is postponed, and then checks the claim.
func (t *Takeover) commit(ctx context.Context, dir vfs.Dir, o Options, names *logdir.Listing) error {
	t.Manifest.Journal = o.Bind()
	if err := t.listSegments(ctx, dir, names); err != nil {
		return err
	}
	if !t.Incomplete {
		var err error
		t.ManifestBytes, err = t.Manifest.Write(dir)
		t.space.named = !errors.Is(err, vfs.ErrNotReplaced) // a write that has failed may have taken effect
		if err != nil {
			return err
		}
	}
	if err := t.Claim.Check(); err != nil {
		return err
	}
	t.Garbage = t.Manifest.Garbage(names, t.Segments)
	return nil
}

// listSegments names the files of the log in order: those of the chain and of compaction, then the
// new leader's copy.
func (t *Takeover) listSegments(ctx context.Context, dir vfs.Dir, names *logdir.Listing) error {
	segments, err := t.Manifest.PlaceWithRows(dir, names, t.Manifest.Segments, func(done, total int) error {
		t.progress.total.Store(int64(total))
		t.progress.measured.Store(int64(done))
		return context.Cause(ctx)
	})
	if err != nil {
		return err
	}
	t.Manifest.KeepModified(segments)
	t.Manifest.Segments = segment.NewTable(segments, t.Manifest.RecoveryPoint, nil)
	t.Segments = append(segments, t.Tail.segments...)
	return nil
}

// ErrNeedsVolume is returned where a journal must be fenced and its place is unknown.
var ErrNeedsVolume = errors.New("the partition is bound to a journal: open it with Engine.OpenLog, or pass its Volume")

// readJournal fences the journal that the old manifest names, and returns the partition's batches
// in it. The order matters:
//
//  1. The manifest was read after the lower claims were removed, so the old leader cannot bind to
//     another journal.
//  2. Fence, then read: every acknowledged entry was synced before a check that succeeded.
//  3. Read, then scan the segments. The old leader syncs a segment and then trims, so a record is in
//     at least one of the two.
func (t *Takeover) readJournal(dir vfs.Dir, old *manifest.Manifest) (records journal.Records, err error) {
	if t.journals == nil {
		return records, fmt.Errorf("%s: %w", dir.Path(), ErrNeedsVolume)
	}
	t.progress.scanning.Store(true)
	err = t.journals.withIndex(old.Journal.Name, t.scanTurn, func(index *journal.Index) (err error) {
		t.progress.Step()
		records, err = index.Read(old.Journal.Partition, int32(old.Epoch), old.RecoveryPoint)
		return err
	})
	return records, err
}

// listAfterFence replaces a listing that began before the journal was fenced: until then, the old
// leader could roll a segment and acknowledge from it. It creates a segment before it acknowledges
// any record of it, so any listing after the fence has all segments that count.
func (t *Takeover) listAfterFence(dir vfs.Dir) (*logdir.Listing, error) {
	names, err := logdir.List(dir)
	if err != nil {
		return nil, err
	}
	// A higher leader may have removed files, which would look like damage.
	return names, t.Claim.GiveWay(names)
}

// copySpace is the part of the volume's free space that a takeover has reserved.
type copySpace struct {
	volume *volume.Volume // nil until the copy may begin
	bytes  int64          // that are admitted
	scarce bool           // the next copy may need the space of the old tail
	named  bool           // a manifest that names the copy may be on the disk
}

// admitCopy waits until the tail of the old manifest may be copied. The caller has a permit of v.
func (t *Takeover) admitCopy(ctx context.Context, dir vfs.Dir, v *volume.Volume, old *manifest.Manifest, names *logdir.Listing, journaled int) error {
	if v.HasPlenty() {
		t.space.volume = v
		return nil
	}
	size := max(tailSize(dir, old, names), int64(journaled))
	if size > 0 {
		t.progress.waiting.Store(true)
		if err := v.EnterCopy(ctx, size); err != nil {
			return err
		}
		t.progress.Step()
	}
	t.space = copySpace{volume: v, bytes: size, scarce: size > 0 && v.IsScarce(size)}
	return nil
}

// tailSize estimates the bytes after the recovery point. The copy reports what cannot be read.
func tailSize(dir vfs.Dir, old *manifest.Manifest, names *logdir.Listing) (size int64) {
	for _, base := range names.Bases(old.Epoch, old.RecoverySegment, math.MaxInt64) {
		entry, _ := dir.Stat(logdir.SegmentName{Base: base, Epoch: old.Epoch, Suffix: logdir.LogSuffix}.String())
		if base == old.RecoverySegment {
			entry.Size -= old.Recovery.ValidBytes
		}
		size += max(entry.Size, 0)
	}
	return size
}

// release lets the next copy in.
func (s *copySpace) release() {
	if s.bytes > 0 {
		s.volume.LeaveCopy(s.bytes, s.scarce)
	}
}

// removeCopy frees what a failed takeover has written, unless its manifest may have landed: then
// the copy is the log. What stays is garbage to the next leader.
//
// It removes only files of this takeover's epoch. Claim.FenceLowerEpochs has shown that epoch to be
// its own, so no other manifest can name them. The claim, or a higher name, keeps the epoch from
// being used again.
func (t *Takeover) removeCopy(dir vfs.Dir) {
	defer t.space.release()
	if t.space.volume == nil || t.space.named {
		return
	}
	names, err := logdir.List(dir)
	if err != nil {
		return
	}
	for _, s := range names.Segments {
		if s.Epoch == t.Claim.Epoch {
			_ = dir.Remove(s.String())
		}
	}
}

// DeadTail is the last segment of a closed epoch. Its bytes after the recovery point were copied.
type DeadTail struct {
	name  string
	valid int64 // bytes that are part of the log
	least int64 // dead bytes from which cutting is worth its calls
}

// recentEpochs is how many closed epochs a takeover checks for dead tails. An older one has a tail
// only if as many leaders have ended before cutting it, so it is checked only when space is short.
const recentEpochs = 4

// A dead tail below 1/tailParts of the largest possible tail is not worth the calls to cut it.
const tailParts = 256

// freeReplaced handles the space of the files that the takeover has replaced, after its manifest is
// synced and checked. If space is scarce, it frees them at once. Otherwise it leaves that to
// remover.removeInheritedGarbage.
func (t *Takeover) freeReplaced(dir vfs.Dir, old *manifest.Manifest) {
	defer t.space.release()
	v := t.space.volume
	v.Space.ChargeFiles(int64(len(t.Tail.segments)))
	copied := t.Tail.Size()
	v.Bandwidth.Count(bandwidth.Takeover, 2*copied)
	v.Space.Charge(max(copied-t.space.bytes, 0))
	least := max(min(v.Space.TailLimit(), volume.CheckpointBytes)/tailParts, logdir.FileBlock)
	chain := t.Manifest.Chain
	if !t.space.scarce && !v.Full() {
		chain = chain[max(len(chain)-recentEpochs, 0):]
	}
	for _, c := range chain {
		name := logdir.SegmentName{Base: c.LastSegment, Epoch: c.Epoch, Suffix: logdir.LogSuffix}
		switch live := segment.From(t.Segments, name.Base); {
		case len(live) == 0 || live[0].Log.Name != name:
		case c.Epoch == old.Epoch && c.ValidBytes+copied >= segment.Preallocated: // no size shows those blocks
			t.Dead = append(t.Dead, DeadTail{name.String(), c.ValidBytes, 0})
		case copied >= least || !v.HasPlenty():
			t.Dead = append(t.Dead, DeadTail{name.String(), c.ValidBytes, least})
		}
	}
	if !t.space.scarce || t.Incomplete {
		return
	}
	// After an error, both lists stay for the remover.
	if err := logdir.RemoveNames(dir, t.Garbage); err != nil {
		return
	}
	older := max(len(t.Dead)-recentEpochs, 0)
	if err := CutTails(dir, t.Dead[older:]); err != nil {
		return
	}
	t.Garbage = nil
	t.Dead = t.Dead[:older]
}

// CutTails truncates segments to the bytes that are part of the log.
//
// That is safe, and can be repeated, because no later leader reads more of a file than this
// manifest counts. A fenced leader may still write after those bytes, but acknowledges none of it.
func CutTails(dir vfs.Dir, tails []DeadTail) error {
	for _, tail := range tails {
		entry, err := dir.Stat(tail.name)
		if err == nil && entry.Size-tail.valid >= tail.least {
			err = logdir.Truncate(dir, tail.name, tail.valid)
		}
		if err != nil && !logdir.IsGone(err) {
			return &logdir.StorageError{Op: "cut dead tail", Path: dir.Path() + "/" + tail.name, Err: err}
		}
	}
	return nil
}
