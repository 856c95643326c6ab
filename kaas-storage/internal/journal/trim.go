package journal

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// maxTrimSyncs is how many segments are synced at once when the journal is full.
	maxTrimSyncs = 32
	// With Options.TrimEarly, trimming begins at trimPerSource bytes for each partition, so that each
	// sync of a segment is worth its calls, but not below minTrimBytes.
	trimPerSource, minTrimBytes = 256 << 10, 16 << 20
)

// liveFile is a file that has not been trimmed.
type liveFile struct {
	number   int64
	size     int64
	ends     map[Source]int64 // the offset after each partition's last entry
	finished bool             // nothing more is appended, so ends can be read without the mutex
}

// unsynced returns the partitions that still depend on the file.
func (f *liveFile) unsynced() []Source {
	return slices.DeleteFunc(slices.Collect(maps.Keys(f.ends)), func(s Source) bool { return s.Synced() >= f.ends[s] })
}

// Trim removes, in the background, the files whose entries are all in synced segments. It asks for
// those syncs once the journal is long enough, or with drain. Waiting that long lets one
// sync of a partition release its entries in all files. It also frees idle buffers.
func (w *Writer) Trim(drain bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.spare.shrink()
	w.draining = drain
	if drain && len(w.files) > 0 {
		w.wakeRun()
	}
	w.startTrimLocked()
}

// Needed reports whether any entry is not yet in a synced segment. Run must have returned.
func (w *Writer) Needed() bool {
	return slices.ContainsFunc(w.files, func(f *liveFile) bool { return len(f.unsynced()) > 0 })
}

func (w *Writer) startTrimLocked() {
	if w.trimming || w.ctx.Err() != nil || len(w.files) == 0 || !w.files[0].finished {
		return
	}
	w.trimming = true
	w.helpers.Go(func() {
		for w.trimOldest() {
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		w.trimming = false
	})
}

// trimOldest reports whether it has removed a file.
//
// Four questions: the unlink is atomic; a server crash that undoes it only brings back duplicates;
// others only read or remove the file; its number is not used again.
func (w *Writer) trimOldest() bool {
	w.mu.Lock()
	if len(w.files) == 0 || !w.files[0].finished {
		w.mu.Unlock()
		return false
	}
	file := w.files[0]
	w.mu.Unlock()
	if unsynced := file.unsynced(); len(unsynced) > 0 {
		if w.parallelSyncs() == 0 {
			return false
		}
		w.syncSegments(file, unsynced)
	}
	if w.ctx.Err() != nil {
		return false
	}
	err := w.witness.change(func(next *witness) { next.first = file.number + 1 })
	if err == nil {
		err = w.dir.Remove(fileName(file.number))
	}
	if err != nil && !vfs.IsGone(err) {
		w.Close(fmt.Errorf("trim journal: %w", err))
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.files = slices.Delete(w.files, 0, 1)
	maps.DeleteFunc(w.sources, func(_ Source, last int64) bool { return last == file.number })
	w.resizeLocked(-file.size)
	return true
}

// fileBytesLocked gives a short journal small files, because only whole files are trimmed. They grow
// with the journal, so that a full one has no more than lengthSlots.
func (w *Writer) fileBytesLocked() int64 {
	if !w.options.TrimEarly {
		return w.options.FileBytes
	}
	return min(w.options.FileBytes, max(w.size, minTrimBytes)/4)
}

// parallelSyncs rises from 1 at three quarters of the limit to maxTrimSyncs at the limit, so that
// trimming takes no more of the file server's calls per second than it needs.
func (w *Writer) parallelSyncs() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	limit := w.options.MaxBytes
	if w.options.TrimEarly {
		limit = min(limit, max(int64(len(w.sources))*trimPerSource, minTrimBytes)/3*4)
	}
	headroom := max(limit/4, 1)
	used := w.size - (limit - headroom)
	switch {
	case w.draining || used >= headroom:
		return maxTrimSyncs
	case used < 0:
		return 0
	}
	return 1 + int(used*(maxTrimSyncs-1)/headroom)
}

// syncSegments closes the writer if a sync fails: the entries stay for the partition's next leader.
func (w *Writer) syncSegments(file *liveFile, sources []Source) {
	done, running := make(chan struct{}), 0
	for _, source := range sources {
		for ; running >= max(w.parallelSyncs(), 1); running-- {
			<-done
		}
		if w.ctx.Err() != nil {
			break
		}
		running++
		go func() {
			if err := source.SyncTo(w.ctx, file.ends[source]); err != nil {
				w.Close(fmt.Errorf("sync segment to trim journal: %w", err))
			}
			done <- struct{}{}
		}()
	}
	for range running {
		<-done
	}
}
