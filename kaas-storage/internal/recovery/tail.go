package recovery

import (
	"math"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/internal/producers"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Tail is the part of a log after its recovery point, which the last leader may not have made
// durable. A new leader copies it into its own first segment, or into several if it does not fit
// one. It writes the very bytes that it has verified, and rebuilds producers and leader epochs from
// them.
type Tail struct {
	epoch        logdir.Epoch
	End          int64 // offset after the last valid batch
	Epochs       manifest.LeaderEpochs
	Producers    producers.Table
	Transactions *producers.Transactions
	Mirror       manifest.Mirror
	segments     []*segment.Segment // of the new epoch; empty while nothing was copied
	seen         int64              // time of the takeover, in ms since 1970
	config       SegmentConfig
	turn         pace.Turn // waits for bandwidth before each sync
}

func newTail(old *manifest.Manifest, epoch logdir.Epoch, config SegmentConfig) Tail {
	table := producers.NewTable(old.Producers)
	return Tail{
		epoch:        epoch,
		End:          old.RecoveryPoint,
		Epochs:       slices.Clone(old.LeaderEpochs),
		Producers:    table,
		Transactions: producers.NewTransactions(table),
		Mirror:       old.Mirror,
		seen:         time.Now().UnixMilli(),
		config:       config,
	}
}

// append copies a run, which is the bytes of consecutive whole batches. It writes as many as fit a
// segment in one call, because writing small batches one by one would take longer than reading,
// checking and syncing them. A run can need several segments, because it may come from many files.
func (t *Tail) append(dir vfs.Dir, run []byte) error {
	for len(run) > 0 {
		s, err := t.segmentFor(dir, run)
		if err != nil {
			return err
		}
		position := s.Size
		rest, err := t.learnFitting(s, run)
		if err != nil {
			return s.WrapError("copy tail", err)
		}
		if err := s.CopyAt(run[:len(run)-len(rest)], position); err != nil {
			return err
		}
		run = rest
	}
	return nil
}

// segmentFor returns the last segment if the first batch of a run fits into it. Otherwise it begins
// a new segment. It then syncs and closes the last one at once, because a copy may have many.
func (t *Tail) segmentFor(dir vfs.Dir, run []byte) (*segment.Segment, error) {
	if last := t.Last(); last != nil {
		b, _, err := batch.Next(run)
		if err != nil {
			return nil, last.WrapError("copy tail", err)
		}
		if t.fits(last, b) {
			return last, nil
		}
		if err := t.sealSegment(last, t.End); err != nil {
			return nil, err
		}
		last.Log.CloseUnused()
	}
	s := segment.New(dir, t.End, t.epoch, segment.FileMissing)
	s.Created = time.Now()
	s.Modified.Store(s.Created.UnixMilli())
	t.segments = append(t.segments, s)
	return s, nil
}

// sealSegment syncs what was copied into a segment, up to the offset end. It does not sync the
// directory; seal does that.
func (t *Tail) sealSegment(s *segment.Segment, end int64) error {
	if err := t.turn.Run(s.Size, s.Sync); err != nil {
		return err
	}
	s.Synced.Store(s.Size)
	s.Reaching.Store(end)
	s.Committed.Store(s.Size)
	s.End.Store(end)
	return nil
}

// Last is the segment that grows, nil while nothing was copied.
func (t *Tail) Last() *segment.Segment {
	if len(t.segments) == 0 {
		return nil
	}
	return t.segments[len(t.segments)-1]
}

// learnFitting learns from the batches that the segment takes, and returns the others.
func (t *Tail) learnFitting(s *segment.Segment, run []byte) (others []byte, err error) {
	for len(run) > 0 {
		b, rest, err := batch.Next(run)
		if err != nil || !t.fits(s, b) {
			return run, err
		}
		t.learn(s, b)
		run = rest
	}
	return nil, nil
}

// maxAgedCopies bounds the segments that a copy begins for the age of its records: each costs a
// sync, and the timestamps are whatever producers have sent.
const maxAgedCopies = 100

// fits reports whether a copied batch may follow in a segment. The copy keeps old records apart
// from new ones, as the append did.
func (t *Tail) fits(s *segment.Segment, b batch.Batch) bool {
	aged := len(t.segments) < maxAgedCopies && s.TooOldFor(b, t.config.SegmentAge, s.Created)
	return !aged && s.Fits(int64(len(b)), b.LastOffset(), math.MaxInt32)
}

// learn applies a copied batch to the indexes, the leader epochs, its producer and the mirror's
// state.
func (t *Tail) learn(s *segment.Segment, b batch.Batch) {
	s.Add(b, t.config.IndexInterval)
	t.Epochs = t.Epochs.Note(logdir.Epoch(b.LeaderEpoch()), b.BaseOffset())
	t.note(s, b)
	t.Mirror.Note(b)
	t.End = b.LastOffset() + 1
}

// note replays what the batch did to its producer.
func (t *Tail) note(s *segment.Segment, b batch.Batch) {
	marker, _ := producers.MarkerOf(b) // an append refuses a marker that cannot be parsed
	if aborted, is := t.Transactions.Note(t.Producers, b, marker, t.seen); is {
		s.Aborted.Add(aborted)
	}
}

// seal makes the copy durable, its name included, before any manifest can refer to it: a manifest
// that survives a crash without the copy would hide the old tail.
func (t *Tail) seal(dir vfs.Dir) error {
	last := t.Last()
	if last == nil {
		return nil
	}
	if err := t.sealSegment(last, t.End); err != nil {
		return err
	}
	if err := dir.Sync(); err != nil {
		return &logdir.StorageError{Op: "sync directory", Path: dir.Path(), Err: err}
	}
	t.Transactions.Advance(t.End)
	return nil
}

// Size is the bytes of all that was copied.
func (t *Tail) Size() int64 {
	var size int64
	for _, s := range t.segments {
		size += s.Size
	}
	return size
}
