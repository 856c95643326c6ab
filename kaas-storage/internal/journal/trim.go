package journal

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Trimming keeps a journal short without a sync of every segment for every commit. A file is
// removed only when it is finished, and each of its entries is in a synced segment. Files go oldest
// first, in one goroutine at a time.
//
// While the journal is short, trimming only removes files whose segments were synced for other
// reasons. Once it nears its limit, trimming syncs segments itself, and the longer the journal is,
// the more of them at once. The syncs begin in the last quarter of the limit, the headroom, and
// reach maxTrimSyncs at the limit.
//
// The limit is Options.MaxBytes. Options.TrimEarly lowers it for a journal of few partitions, which
// few syncs keep short, so that the takeovers after a failure have less to read. Append still
// refuses only at MaxBytes. With a MaxBytes of 128 MiB:
//
//	TrimEarly  partitions in finished files  syncs begin at  limit
//	no         any number                    96 MiB          128 MiB
//	yes        up to 64                      16 MiB          21.3 MiB
//	yes        192                           48 MiB          64 MiB
//	yes        384 or more                   96 MiB          128 MiB
const (
	// maxTrimSyncs is how many segments are synced at once when the journal is full.
	maxTrimSyncs = 32
	// With Options.TrimEarly, the syncs begin when the journal has trimPerSource bytes for each
	// partition, so that each sync is worth its calls. They never begin below minTrimBytes, unless
	// Options.MaxBytes requires it.
	trimPerSource = 256 << 10
	minTrimBytes  = 16 << 20
	// The headroom is 1/headroomParts of the limit.
	headroomParts = 4
	// With Options.TrimEarly, a file is finished at 1/fileParts of the journal's size.
	fileParts = 4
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
// those syncs only once the journal is long, so that one sync of a partition covers its entries in
// many files. It also frees idle buffers.
//
// drain is for a volume that is short of space. Until a call without drain, the syncs do not wait,
// and the current file is finished and trimmed too.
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

// Needed reports whether any entry is not yet in a synced segment. Run must have returned, because
// Needed takes no lock.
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

// trimOldest removes the oldest file if it can, and reports whether it did.
//
// The removal needs no sync. If a server crash undoes it, the file only repeats records that the
// segments have. The witness changes first, so that the missing file does not count as lost.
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
	// A failed sync has closed the writer, and the file may then have the only durable copy.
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
	// w.sources has each partition's last finished file. Those that have no entry in a later one
	// stop counting for parallelSyncs.
	maps.DeleteFunc(w.sources, func(_ Source, last int64) bool { return last == file.number })
	w.resizeLocked(-file.size)
	return true
}

// fileBytesLocked returns the size at which the current file is finished. With Options.TrimEarly, a
// short journal gets small files, because only whole files are trimmed. The files grow with the
// journal, so that a full journal has no more of them than the lengths file describes
// (lengthSlots).
func (w *Writer) fileBytesLocked() int64 {
	if !w.options.TrimEarly {
		return w.options.FileBytes
	}
	return min(w.options.FileBytes, max(w.size, minTrimBytes)/fileParts)
}

// parallelSyncs returns how many segments trimming may sync at once. That is 0 below three quarters
// of the journal's limit, and rises from 1 there to maxTrimSyncs at the limit. So trimming takes no
// more of the file server's calls per second than it needs.
func (w *Writer) parallelSyncs() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	limit := w.options.MaxBytes
	if w.options.TrimEarly {
		// The limit is lowered so that its headroom, and thus the syncs, start at the size begin.
		begin := max(int64(len(w.sources))*trimPerSource, minTrimBytes)
		limit = min(limit, begin/(headroomParts-1)*headroomParts)
	}
	headroom := max(limit/headroomParts, 1)
	used := w.size - (limit - headroom) // of the headroom
	switch {
	case w.draining || used >= headroom:
		return maxTrimSyncs
	case used < 0:
		return 0
	}
	return 1 + int(used*(maxTrimSyncs-1)/headroom)
}

// syncSegments syncs the segments of sources up to their last entries in file, parallelSyncs at a
// time. If a sync fails, it closes the writer, so that the entries stay for the partition's next
// leader.
func (w *Writer) syncSegments(file *liveFile, sources []Source) {
	done := make(chan struct{})
	running := 0
	for _, source := range sources {
		for running >= max(w.parallelSyncs(), 1) {
			<-done
			running--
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
