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

// Tail is a new leader's copy of the tail, which the last leader may not have made durable. The
// copy goes into the new leader's first segment, or into several if it does not fit one.
//
// A takeover calls append with the very bytes that it has verified, and then seal. The exported
// fields begin as the old manifest's state at the recovery point, and each copied batch updates
// them. They end as the state with which the new leader starts.
type Tail struct {
	epoch        logdir.Epoch // of the new leader
	End          int64        // offset after the last valid batch
	Epochs       manifest.LeaderEpochs
	Producers    producers.Table
	Transactions *producers.Transactions
	Mirror       manifest.Mirror
	segments     []*segment.Segment // of the new epoch; empty while nothing was copied
	seen         int64              // the takeover's time in ms since 1970, for Producer.LastSeen
	config       SegmentConfig
	turn         pace.Turn // waits for bandwidth before each sync
}

func newTail(old *manifest.Manifest, epoch logdir.Epoch, config SegmentConfig, seen int64) Tail {
	table := producers.NewTable(old.Producers)
	return Tail{
		epoch:        epoch,
		End:          old.RecoveryPoint,
		Epochs:       slices.Clone(old.LeaderEpochs),
		Producers:    table,
		Transactions: producers.NewTransactions(table),
		Mirror:       old.Mirror,
		seen:         seen,
		config:       config,
	}
}

// append copies a run, which is the bytes of consecutive whole batches. It writes as many batches
// as fit a segment in one call, because writing small ones one by one would take longer than
// reading, checking and syncing them. A run can need several segments, because it may come from
// many files.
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

// segmentFor returns the last segment if the first batch of a run fits into it. Otherwise it syncs
// and closes that segment, so that a copy with many segments keeps few files open, and begins a new
// one.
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

// sealSegment syncs what was copied into a segment, and marks all of it as durable and readable.
// end is the offset after its last record. It does not sync the directory; seal does that.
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

// learnFitting calls learn for the leading batches of run that fit into s, and returns the others.
// That advances s.Size, but writes no batch; the caller does.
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

// maxAgedCopies is the number of segments from which a copy no longer begins new ones because of
// the records' timestamps. Each segment costs a sync, and the timestamps are whatever producers
// have sent.
const maxAgedCopies = 100

// fits reports whether a copied batch may follow in a segment. Like an append, the copy keeps old
// records apart from new ones, so that retention need not wait for the new ones to delete the old.
// Unlike an append, it limits the size only by what the 32-bit fields of the indexes can address.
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

// note applies a batch to its producer and to the open transactions. If the batch aborts one, it
// adds that to the segment's transaction index.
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
	t.Transactions.Advance(t.End) // the copied markers are durable now, so they take effect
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
