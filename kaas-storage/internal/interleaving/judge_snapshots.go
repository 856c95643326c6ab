package interleaving

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/storagetest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

// examineSnapshots ends a run: each snapshot that was linked survives a last crash with the same
// bytes, and opens as the log of its instant.
func (w *world) examineSnapshots() error {
	linked := slices.DeleteFunc(slices.Clone(w.judge.snapshots), func(s *snapshot) bool { return s.bytes == nil })
	if len(linked) == 0 {
		return nil
	}
	w.crash("everything is lost", func(fileserver.Change) bool { return false })
	for _, s := range linked {
		bytes, err := w.countedBytes(s)
		if err == nil && !maps.Equal(bytes, s.bytes) {
			err = errors.New("its counted bytes have changed")
		}
		if err := errors.Join(err, w.examineLinks(s), w.examineRows(s.name), w.restore(s)); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		w.restored++
	}
	return nil
}

// openUncached uses a new client, whose calls do not wait for a turn.
func (w *world) openUncached(name string) (vfs.Dir, error) {
	w.readers++
	reader := fmt.Sprint("reader", w.readers)
	return w.server.Client(reader).Process(reader).OpenDir(name)
}

func (w *world) countedBytes(s *snapshot) (map[string]string, error) {
	dir, err := w.openUncached(s.name)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	bytes := make(map[string]string)
	for _, file := range s.result.Files {
		data, err := vfs.ReadFile(dir, file.Name, 1<<20)
		if err != nil {
			return nil, err
		}
		if size := int64(len(data)); size < file.Size || size > file.Size && !file.MayBeLonger {
			return nil, fmt.Errorf("%s has %d bytes, and %d count", file.Name, size, file.Size)
		}
		bytes[file.Name] = string(data[:file.Size])
	}
	return bytes, nil
}

// examineLinks: the live log counts exactly as much of a shared segment as the snapshot. A takeover
// may truncate a segment to what its manifest counts, which the model's files are too small to show.
func (w *world) examineLinks(s *snapshot) error {
	if w.judge.destroying.Load() {
		return nil
	}
	dir, err := w.openUncached(directory)
	if err != nil {
		return err
	}
	defer dir.Close()
	_, live, err := manifest.ReadHighest(dir)
	if err != nil {
		return err
	}
	for _, entry := range live.Chain {
		name := logdir.SegmentName{Base: entry.LastSegment, Epoch: entry.Epoch, Suffix: logdir.LogSuffix}.String()
		if _, shared := w.judge.links.Load(s.name + "/" + name); shared && entry.ValidBytes != int64(len(s.bytes[name])) {
			return fmt.Errorf("it counts %d bytes of %s, and the live log %d", len(s.bytes[name]), name, entry.ValidBytes)
		}
	}
	return nil
}

func (w *world) restore(s *snapshot) error {
	engine, err := storage.NewEngine(storage.Options{RetentionInterval: -1, CompactionInterval: -1})
	if err != nil {
		return err
	}
	defer engine.Close()
	dir, err := w.openUncached(s.name)
	if err != nil {
		return err
	}
	p, err := engine.Take(context.Background(), dir, storage.TakeOptions{Label: s.name, Config: w.plan.Config})
	if err != nil {
		return err
	}
	// Retention that had begun before the freeze counts as before the instant.
	bounds := p.Offsets()
	if bounds.LogEnd != s.offsets.LogEnd || bounds.LogStart < s.offsets.LogStart || bounds.LogStart > s.offsets.LogStart && !w.plan.Background {
		return fmt.Errorf("it has %+v, and its leader had %+v", bounds, s.offsets)
	}
	if bounds.LogEnd < s.acked {
		return fmt.Errorf("it ends at %d, but offset %d was acknowledged before the freeze", bounds.LogEnd, s.acked-1)
	}
	if got := p.Producers(); !slices.Equal(got, s.producers) {
		return fmt.Errorf("it has the producers %+v, and its leader had %+v", got, s.producers)
	}
	check := storagetest.CheckTransactions
	if w.judge.gaps() {
		check = storagetest.CheckCompactedTransactions
	}
	return errors.Join(check(p), w.judge.compareRestored(p, bounds))
}

// compareRestored: the records are those of the live log. One may be compacted away only for a record
// from before the instant.
func (j *judge) compareRestored(p *storage.Partition, bounds storage.Offsets) error {
	laterKeys := make(map[string]bool)
	for offset := bounds.LogEnd - 1; offset >= bounds.LogStart; offset-- {
		records, _, err := readBatches(p, offset, j.gaps())
		if err != nil {
			return fmt.Errorf("offset %d cannot be read: %w", offset, err)
		}
		r, has := records[offset]
		seen, was := j.seen[offset]
		switch {
		case has && was && r != seen:
			return fmt.Errorf("offset %d is %+v, and was read as %+v", offset, r, seen)
		case has && int32(p.EpochForOffset(offset)) != r.epoch:
			return fmt.Errorf("offset %d was written at epoch %d, not %d", offset, r.epoch, p.EpochForOffset(offset))
		case !has && was && seen.producer < firstTransactor && !laterKeys[seen.key]:
			return fmt.Errorf("offset %d is missing, the last one of its key: %+v", offset, seen)
		case has:
			laterKeys[r.key] = true
		}
	}
	return nil
}
