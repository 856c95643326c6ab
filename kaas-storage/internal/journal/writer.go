package journal

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

var (
	// ErrFenced closes a Writer whose claim another process has removed.
	ErrFenced = errors.New("journal is fenced")
	// ErrStalled closes a Writer whose file call has not returned within Options.Deadline.
	ErrStalled = errors.New("journal call timed out")
)

// Options configure a Writer.
type Options struct {
	FileBytes int64         // size from which the next write begins a new file
	MaxBytes  int64         // size of all files from which Append refuses
	Interval  time.Duration // least time between the beginnings of two small writes
	Deadline  time.Duration // for one write with its sync, and for one check
	// Overlap reports whether a commit may begin while earlier ones wait for their checks; nil is never.
	Overlap  func() bool
	Observer Observer
	// RecordLengths stores how many bytes of each file are acknowledged. That lets a reader notice,
	// after the owner was killed, that a file has lost its end.
	RecordLengths bool
	// TrimEarly keeps a journal of few partitions well below MaxBytes, because each surviving broker
	// reads it when its owner fails.
	TrimEarly bool
}

// Observer learns what a Writer does. Its methods must not block.
type Observer interface {
	Synced(took time.Duration)
	Checked(took time.Duration)
	Resized(delta int64)
}

// Source is a partition that appends to the journal. Its segments hold the same records as its
// entries, but may not have been synced yet.
type Source interface {
	// Synced is the offset below which the segments and their names are durable.
	Synced() int64
	// SyncTo returns when Synced has reached offset.
	SyncTo(ctx context.Context, offset int64) error
}

// Writer appends to one journal. Its goal is that the small commits of many partitions share one
// write, one sync and one claim check. Append collects entries in the pending Commit, while Run
// stores the one before it.
//
// Writer keeps these invariants:
//
//   - A commit is acknowledged only after its sync, and after a claim check that began after that
//     sync. So a process that fences the journal and then reads it finds every acknowledged entry.
//   - Commits are written and synced one at a time, so a crash tears only the last one. A reader
//     relies on that to tell a crash from damage. Only claim checks overlap with later commits.
//   - Commits are acknowledged in the order of their positions in the journal.
//   - A file is finished only when all of its commits are acknowledged, and is removed only when
//     all of its entries are in synced segments.
//   - A write, sync or check that fails, or exceeds Options.Deadline, closes the writer for good. A
//     retry would be wrong, because a second sync can report success for bytes that are lost.
//
// A Writer is safe for concurrent use.
type Writer struct {
	name    string
	dir     vfs.Dir
	claim   vfs.Claim
	options Options

	// These two let a reader tell lost entries from a journal that is merely short.
	witness ownWitness // a name beside the journal that says which of its files must exist
	lengths vfs.File   // says how long they must be; nil before the first recordLength

	ctx     context.Context // its cause is why the writer is closed
	cancel  context.CancelCauseFunc
	wake    chan struct{}  // there is work for Run
	helpers sync.WaitGroup // checks and trimming

	capacity *semaphore.Weighted // bounds the pending commit to maxPending; Append waits for it
	large    chan struct{}       // signals that the pending commit is large; sent to under mu

	// Only Run uses these.
	current  *appendFile // nil between files
	number   int64       // of the last file
	checking []*Commit   // synced and perhaps not yet acknowledged, oldest first

	mu      sync.Mutex   // never held across a file call
	pending *Commit      // takes the next Append
	spare   spareEntries // the memory of stored commits, for reuse
	files   []*liveFile  // those that are not yet trimmed, oldest first
	size    int64        // in bytes, of the entries in files
	// sources has the number of the last finished file with an entry of each partition. With
	// Options.TrimEarly, the number of these partitions decides when trimming begins.
	sources  map[Source]int64
	checks   checks // numbers the claim checks, so that partitions can share them
	trimming bool   // a goroutine is removing files
	draining bool   // every file is to be trimmed, the current one too
}

// Commit is the entries that share one write, one sync and one claim check.
type Commit struct {
	entries // until they are stored

	writer  *Writer
	weight  int64         // the part of Writer.capacity that its entries have taken
	durable chan struct{} // closed when the commit is acknowledged

	file, end int64 // the number of its file, and the position after it
}

// Wait returns nil once the entries are durable and a claim check after that has succeeded, or
// else why the journal is closed.
func (c *Commit) Wait() error {
	select {
	case <-c.durable:
		return nil
	case <-c.writer.ctx.Done():
		return c.writer.Err()
	}
}

func newWriter(name string, dir vfs.Dir, claim vfs.Claim, o Options) *Writer {
	w := &Writer{name: name, dir: dir, claim: claim, options: o, wake: make(chan struct{}, 1)}
	w.ctx, w.cancel = context.WithCancelCause(context.Background())
	w.capacity = semaphore.NewWeighted(maxPending)
	w.large = make(chan struct{}, 1)
	w.sources = map[Source]int64{}
	w.checks.progress = make(chan struct{})
	return w
}

// Name is the journal's name in Dir.
func (w *Writer) Name() string { return w.name }

// Err returns nil until the writer is closed, and then the cause.
func (w *Writer) Err() error { return context.Cause(w.ctx) }

// Close fails every commit and check that waits, and all later ones. It makes no file call, and
// reports whether this call has closed the writer.
func (w *Writer) Close(cause error) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	first := w.ctx.Err() == nil
	w.cancel(cause)
	return first
}

func (w *Writer) wakeRun() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// Run makes the commits until the writer is closed. It returns when the last file call has returned
// and every handle is closed. The caller must then fence the journal.
func (w *Writer) Run() {
	defer w.release()
	watchdog := time.AfterFunc(w.options.Deadline, func() { w.Close(ErrStalled) })
	defer watchdog.Stop()
	watchdog.Stop() // it runs only during a pass of the loop
	var last time.Time
	for w.awaitWork(last) {
		watchdog.Reset(w.options.Deadline)
		w.mu.Lock()
		c := w.takePendingLocked()
		draining := w.draining
		fileBytes := w.fileBytesLocked()
		w.mu.Unlock()
		if c != nil {
			last = time.Now()
			if err := w.commit(c); err != nil {
				w.Close(err)
				return
			}
		}
		finish := w.current != nil && (draining || w.current.size >= fileBytes)
		if finish && w.awaitChecks(0) {
			w.finishFile()
		}
		watchdog.Stop()
	}
}

// awaitWork waits for three things in turn:
//
//   - There is work.
//   - Options.Interval has passed since lastCommit, so that more entries share the write. A large
//     commit does not wait for that.
//   - Few enough earlier commits wait for their checks: none, unless Options.Overlap allows it.
//
// It returns false once the writer is closed.
func (w *Writer) awaitWork(lastCommit time.Time) bool {
	select {
	case <-w.wake:
	case <-w.ctx.Done():
	}
	if wait := w.options.Interval - time.Since(lastCommit); w.options.Interval > 0 && wait > 0 {
		select {
		case <-time.After(wait):
		case <-w.large:
		case <-w.ctx.Done():
		}
	}
	if w.mayOverlap() {
		return w.awaitChecks(pace.MaxInFlight - 1)
	}
	return w.awaitChecks(0)
}

func (w *Writer) mayOverlap() bool { return w.options.Overlap != nil && w.options.Overlap() }

// awaitChecks waits until at most left commits are unacknowledged. It returns false once the writer
// is closed.
func (w *Writer) awaitChecks(left int) bool {
	for len(w.checking) > left && w.checking[0].Wait() == nil {
		w.checking = slices.Delete(w.checking, 0, 1)
	}
	return w.ctx.Err() == nil
}

// commit writes, syncs, checks the claim, and only then acknowledges. With Options.Overlap, commit
// returns after the sync, and leaves the rest to another goroutine.
func (w *Writer) commit(c *Commit) error {
	first := w.current == nil
	if first {
		if err := w.beginFile(); err != nil {
			return fmt.Errorf("create journal file: %w", err)
		}
	}
	if err := w.store(c); err != nil {
		return err
	}
	var previous *Commit
	if n := len(w.checking); n > 0 {
		previous = w.checking[n-1]
	}
	// The first commit of a file never overlaps. The witness, which is changed below, may name the
	// file only after a check has passed.
	if !first && w.mayOverlap() {
		w.checking = append(w.checking, c)
		w.helpers.Go(func() { w.watched(func() error { return w.acknowledge(c, previous) }) })
		return nil
	}
	if err := w.acknowledge(c, previous); err != nil || !first {
		return err
	}
	// The witness now says that the file has acknowledged entries. If that fails, the only harm is
	// that a loss of the file would go undetected.
	_ = w.witness.change(func(next *witness) { next.last = w.number })
	return nil
}

// store writes and syncs c, and releases its memory for a later commit.
func (w *Writer) store(c *Commit) error {
	w.account(c)
	if err := w.current.append(c.data); err != nil {
		return fmt.Errorf("write journal: %w", err)
	}
	c.file = w.number
	c.end = w.current.size
	began := time.Now()
	if err := w.current.Sync(); err != nil {
		return fmt.Errorf("sync journal: %w", err)
	}
	w.options.Observer.Synced(time.Since(began))
	w.mu.Lock()
	defer w.mu.Unlock()
	w.spare.put(c.entries)
	c.entries = entries{}
	return nil
}

// acknowledge checks the claim after the sync of c, and then wakes the waiters of c. Checks can
// return in any order, so it also waits for the previous commit, if there is one.
func (w *Writer) acknowledge(c, previous *Commit) error {
	err := w.check()
	if err == nil && previous != nil {
		err = previous.Wait()
	}
	if err == nil {
		err = w.recordLength(c)
	}
	if err == nil {
		close(c.durable)
	}
	return err
}

// watched closes the writer if calls fails or takes too long.
func (w *Writer) watched(calls func() error) {
	watchdog := time.AfterFunc(w.options.Deadline, func() { w.Close(ErrStalled) })
	defer watchdog.Stop()
	if err := calls(); err != nil {
		w.Close(err)
	}
}

// beginFile makes the name durable before anything is acknowledged from the file.
func (w *Writer) beginFile() error {
	w.number++
	name := fileName(w.number)
	file, err := w.dir.Create(name)
	if err != nil {
		return err
	}
	w.current = &appendFile{File: file}
	w.mu.Lock()
	w.files = append(w.files, &liveFile{number: w.number, ends: make(map[Source]int64)})
	w.mu.Unlock()
	return w.dir.Sync()
}

// account records in the current file what trimming must wait for.
func (w *Writer) account(c *Commit) {
	w.mu.Lock()
	defer w.mu.Unlock()
	file := w.files[len(w.files)-1]
	for source, end := range c.ends {
		file.ends[source] = end
	}
	file.size += int64(len(c.data))
	w.resizeLocked(int64(len(c.data)))
}

func (w *Writer) resizeLocked(delta int64) {
	w.size += delta
	w.options.Observer.Resized(delta)
}

// finishFile hands the current file, which is synced, over to trimming.
func (w *Writer) finishFile() {
	_ = w.current.Close()
	w.current = nil
	w.mu.Lock()
	defer w.mu.Unlock()
	file := w.files[len(w.files)-1]
	file.finished = true
	for source := range file.ends {
		w.sources[source] = file.number
	}
	w.startTrimLocked()
}

// release closes every handle, after the last file call has returned.
func (w *Writer) release() {
	// No helper can start during this wait. Run has left its loop, and other goroutines start one only
	// under the mutex and while the writer is open.
	w.helpers.Wait()
	if w.current != nil {
		_ = w.current.Close()
	}
	if w.lengths != nil {
		_ = w.lengths.Close()
	}
	_ = w.witness.parent.Close()
	_ = w.claim.Close()
	_ = w.dir.Close()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.resizeLocked(-w.size)
}
