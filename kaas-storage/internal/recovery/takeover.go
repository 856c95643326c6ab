package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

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
	Path     string           // names the partition in journals
	MinEpoch logdir.Epoch
	Config   SegmentConfig
	// StillAssigned returns an error if this process should no longer lead; see begin. May be nil.
	StillAssigned func() error
	// Bind returns the journal that the new manifest names, or nil.
	Bind func() *manifest.JournalReference
	// Producers may be nil.
	Producers *ProducerBudget
	// Progress may be nil.
	Progress *Progress
	// CopyQueue is how long the copies of all takeovers may occupy a file server; 0 is no limit.
	CopyQueue time.Duration
	// Reached is how far the log is known to have come.
	Reached LogEnd
	// ReachedIsExact says that the leader of Reached has shown no later offset, except in intact batches.
	ReachedIsExact bool

	// BeforeRepair may refuse a repair that has findings, before it writes. It may be nil.
	BeforeRepair func(context.Context, *Repair) error

	Lazy        bool       // the manifest may be written later; see mayPostpone
	Repair      bool       // damage is repaired instead of failing the takeover
	Plan        *Repair    // the result of an earlier DryRun, or nil
	Following   bool       // a lost manifest is rebuilt as that of a mirror
	MayBeTiered bool       // a lost manifest can be rebuilt only after ReadStoredLog
	DropsRemote bool       // the remote records are about to be deleted, so they replace no lost one
	stored      *storedLog // set by ReadStoredLog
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
	Tail     Tail               // the copy of what followed the old recovery point
	Garbage  []string           // names of older epochs that no later leader reads
	Dead     []DeadTail         // files that the leader has yet to truncate; see CutTails
	space    copySpace          // the free space that is reserved for the copy
	// Incomplete says that the takeover was lazy: the leader has yet to write Manifest, and must do
	// so before it changes the log. See mayPostpone.
	Incomplete    bool
	ManifestBytes int // 0 if Incomplete
	progress      *Progress
	producers     reservation
	began         time.Time

	journals     *ForeignJournals // nil without a volume
	scanTurn     pace.Turn        // waits for bandwidth during the scan of a journal
	ReplayedFrom string           // the journal that the old manifest named
	Replayed     int64            // records that only that journal had
	Dropped      []DroppedPart    // the torn bytes that were left out of the log
	Repaired     *Repair          // nil without TakeOptions.Repair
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
	// An older copy of the directory lacks the later epochs, which must not be led again.
	c, err := claim.Make(dir, max(o.MinEpoch, o.Reached.Epoch+1), o.Repair)
	if err != nil {
		return nil, err
	}
	c.OnUnnoticed = o.Volume.NoteNotFencing
	progress := cmp.Or(o.Progress, NewProgress(o.Volume))
	t := &Takeover{Claim: c, began: began, journals: o.Journals, progress: progress, producers: reservation{budget: o.Producers}}
	// Other takeovers share the scan of a journal, so it must not end when this one is canceled.
	t.scanTurn = t.copyTurn(context.WithoutCancel(ctx), &o)
	err = t.begin(ctx, dir, o)
	t.producers.end(err == nil)
	if err != nil {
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

// begin checks that the partition is still assigned to this process, and then runs steps 2 to 5.
//
// The check comes after the claim is made and before lower ones are removed. If it preceded the
// claim, a rightful successor could arrive between the two, take a lower epoch, and be fenced by
// this takeover. As it is, a successor that is assigned after a successful check sees this claim,
// and takes a higher epoch. If the check fails, the claim stays: a used name must not become free
// again, and the current leader ignores it.
func (t *Takeover) begin(ctx context.Context, dir vfs.Dir, o Options) error {
	if o.StillAssigned != nil {
		if err := o.StillAssigned(); err != nil {
			return fmt.Errorf("take %s: no longer assigned to this process: %w", dir.Path(), err)
		}
	}
	// In a large directory, step 2 waits briefly for another takeover to fence the old leader's
	// journal. That can save the second listing in succeed, and only speed depends on it.
	//
	// Explain turns an error into ErrFenced if a higher leader's removals may have caused it.
	if err := t.awaitJournalFence(ctx); err != nil {
		return t.Claim.Explain(err)
	}
	return t.Claim.Explain(t.succeed(ctx, dir, o))
}

// succeed runs the steps 2 to 5, which make this process the old leader's successor. It then saves
// the torn bytes that it has left out of the log, and sees to the space of the replaced files.
// Neither of those can fail the takeover.
func (t *Takeover) succeed(ctx context.Context, dir vfs.Dir, o Options) error {
	// A bound leader checks its journal's claim instead of its own, so it can add segments until
	// that journal is fenced. The listing of step 2 is therefore complete only if the journal was
	// fenced before the listing began. To know that later, the fenced journals are noted first.
	fenced := t.journals.fencedJournals()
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
	// Step 3 starts from the newest manifest. MissedManifest fails if a newer one was lost.
	if err := names.CheckTakeable(dir); err != nil {
		return err
	}
	old, err := t.producers.readManifest(dir, names.Manifests[len(names.Manifests)-1])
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
	walk, err := t.copyTail(ctx, dir, o, old, names, journaled)
	if err != nil {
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

// copyTail runs step 4, interleaved with the rest of step 3. Once the volume has space, the walk
// passes each verified run of the old tail to the copy. finish adds the batches that only the journal
// has, and seal syncs the copy.
func (t *Takeover) copyTail(
	ctx context.Context, dir vfs.Dir, o Options, old *manifest.Manifest, names *logdir.Listing, journaled journal.Records,
) (*tailWalk, error) {
	if err := t.admitCopy(ctx, dir, o.Volume, old, names, len(journaled.Batches)); err != nil {
		return nil, err
	}
	t.Tail = newTail(old, t.Claim.Epoch, o.Config, o.Volume.Later(time.Now()).UnixMilli())
	walk := newTailWalk(dir, old, names, func(run []byte) error {
		defer t.progress.Step()
		if err := t.Tail.append(dir, run); err != nil {
			return err
		}
		return t.producers.resize(len(t.Tail.Producers))
	})
	walk.reached = o.Reached.boundFor(old)
	walk.turn = t.copyTurn(ctx, &o)
	t.Tail.turn = t.copyTurn(ctx, &o)
	if err := walk.segments(); err != nil {
		return nil, err
	}
	if err := walk.finish(journaled); err != nil {
		return nil, err
	}
	if err := t.Tail.seal(dir); err != nil {
		return nil, err
	}
	return walk, t.producers.resize(len(t.Tail.Producers))
}

// nextManifest returns the new leader's manifest, once the tail is copied and synced.
func (t *Takeover) nextManifest(old *manifest.Manifest, o Options) *manifest.Manifest {
	m := manifest.Successor(old, t.Claim.Epoch)
	m.Synced = t.Tail.End
	m.SetTailEpochs(t.Tail.Epochs, t.Tail.End)
	if o.Repair {
		// The repair has read the whole log and found it sound, so the recorded damage is outdated.
		// It did not check the segment table, so listSegments measures the files anew.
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
		// A write that has failed may have taken effect. The copy is then part of the log, and
		// named keeps removeCopy from deleting it.
		t.space.named = !errors.Is(err, vfs.ErrNotReplaced)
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

// listSegments sets t.Segments to the files of the log in order: those of earlier epochs and of
// compaction, then the new leader's copy. It also renews the manifest's table of segments.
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
//  3. Read, then scan the segments. The old leader syncs a segment before it trims the journal, so
//     a record that this read misses is in a segment by the time of the scan.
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
