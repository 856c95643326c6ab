package oldcluster

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
)

const (
	year = 365 * 24 * time.Hour
	// abortEvery is the mean number of segments for each aborted transaction.
	abortEvery = 4
	// indexInterval gives small segments the index files that large ones have.
	indexInterval = 64
)

// writeLogs writes one log of each kind, and leaves the other partitions of that kind to copyLogs.
func (w *writer) writeLogs(ctx context.Context) error {
	written := map[logKind]string{}
	for _, t := range w.topics {
		for partition := range w.Partitions {
			kind := logKind{segments: w.Segments(partition)}
			if partition == 0 {
				kind.producers = w.scaled(producers)
			}
			path := topicdir.PartitionPath(t, int32(partition), 0)
			var err error
			if original, found := written[kind]; found {
				w.copies[path] = original
			} else {
				written[kind], err = path, (&logWriter{writer: w, logKind: kind, path: path}).write(ctx)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// copyLogs closes the engine first, which still removes old manifests after a handover.
func (w *writer) copyLogs(context.Context) error {
	w.engine.Close()
	for path, original := range w.copies {
		if err := os.CopyFS(filepath.Join(w.dir, path), os.DirFS(filepath.Join(w.dir, original))); err != nil {
			return err
		}
	}
	return nil
}

type logKind struct{ segments, producers int }

type logWriter struct {
	*writer
	logKind
	path     string
	sequence int32 // of producer 0, whose transactions abort
}

func (w *writer) initPartition(path string) error {
	if err := w.volume.FS().MkdirAll(path); err != nil {
		return err
	}
	dir, err := w.volume.OpenDir(path)
	if err != nil {
		return err
	}
	return errors.Join(storage.InitPartition(dir, 0), dir.Close())
}

func (l *logWriter) write(ctx context.Context) error {
	if err := l.initPartition(l.path); err != nil {
		return err
	}
	// The leaders change early, while a takeover has few files to list.
	earlier := min(leaderEpochs, l.segments) - 1
	for segment := range earlier {
		if err := l.lead(ctx, segment, segment+1); err != nil {
			return err
		}
	}
	return l.lead(ctx, earlier, l.segments)
}

func (w *writer) take(ctx context.Context, path string, config storage.Config) (*storage.Partition, error) {
	dir, err := w.volume.OpenDir(path)
	if err != nil {
		return nil, err
	}
	return w.engine.Take(ctx, dir, storage.TakeOptions{Label: path, Volume: w.volume, Config: config})
}

// lead writes a range of segments in one leader epoch. Their records' times roll them.
func (l *logWriter) lead(ctx context.Context, from, to int) error {
	config := storage.DefaultConfig()
	// A transaction marker rolls a segment by the clock, so the age must exceed any delay of this writer.
	config.SegmentAge = l.spacing() / 2
	config.IndexInterval, config.VerifyTransactions = indexInterval, false
	p, err := l.take(ctx, l.path, config)
	if err != nil {
		return err
	}
	for segment := from; segment < to; segment++ {
		batches, err := l.batches(segment)
		if err != nil {
			return err
		}
		var last storage.Ticket
		for _, b := range batches {
			if last, err = p.Append(b, storage.AppendOptions{}); err != nil {
				return err
			}
		}
		if err := last.WaitDurable(ctx); err != nil {
			return err
		}
	}
	return p.Handover(ctx)
}

// spacing is the time between the records of two consecutive segments.
func (l *logWriter) spacing() time.Duration { return year / time.Duration(l.segments) }

// batches returns the content of a segment. The producers write to the last one, so that they have
// not expired.
func (l *logWriter) batches(segment int) (all []batch.Batch, err error) {
	later := l.segments - 1 - segment
	timestamp := time.Now().Add(-l.spacing() * time.Duration(later)).UnixMilli()
	add := func(b batch.Batch, failure error) { all, err = append(all, b), errors.Join(err, failure) }
	record := func() *batch.Builder {
		builder := batch.NewBuilder()
		builder.Add(timestamp, nil, l.randomBytes(20+l.random.IntN(100)))
		return builder
	}
	add(record().Build())
	if l.random.IntN(abortEvery) == 0 || later == 0 {
		builder := record()
		builder.ProducerID, builder.ProducerEpoch, builder.BaseSequence, builder.Transactional = 0, 0, l.sequence, true
		l.sequence++
		add(builder.Build())
		add(batch.NewMarkerBatch(batch.Marker{}, 0, 0, timestamp))
	}
	for id := 1; later == 0 && id < l.producers; id++ {
		builder := record()
		builder.ProducerID, builder.ProducerEpoch, builder.BaseSequence = int64(id), 0, 0
		add(builder.Build())
	}
	add(record().Build())
	return all, err
}
