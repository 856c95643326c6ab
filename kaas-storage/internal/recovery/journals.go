package recovery

// This file gives takeovers, repairs and sweeps access to the journals of earlier leaders. A
// journal is fenced, so that its owner can acknowledge nothing more from it, and then scanned once
// into an index, which says where each partition's entries are. JournalPlace finds and fences
// journals, and ForeignJournals shares their indexes.

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-storage/internal/bandwidth"
	"github.com/kaas-rs/kaas/kaas-storage/internal/claim"
	"github.com/kaas-rs/kaas/kaas-storage/internal/journal"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// JournalPlace is where a group of partitions keeps its journals: in the directory journal.Dir
// below Root, which is a path on the volume. Journals name their partitions by paths from Root.
type JournalPlace struct {
	Volume *volume.Volume
	Root   string
}

// IndexLinger is how long the index of a journal is kept after its last use: the takeovers from one
// leader come in waves.
const IndexLinger = 3 * time.Second

// ForeignJournals fences and reads the journals that earlier leaders have left in one place. Its
// goal is that all partitions of a failed leader share one fence and one scan of its journal.
//
// A journal is always fenced before it is indexed, so an index has every acknowledged entry and
// never gets out of date. The first user of an index loads it, and the others wait for that. An
// index is closed only when it has no user. After an error it is dropped, and the next user loads a
// new one. ForeignJournals is safe for concurrent use.
type ForeignJournals struct {
	JournalPlace
	// Expected is storage.JournalOptions.Expected, and may be nil.
	Expected func(volume, partition string) bool
	// Producers bounds the manifests that a sweep reads, and may be nil.
	Producers *ProducerBudget

	log zerolog.Logger

	mu      sync.Mutex
	indexes map[string]*sharedIndex // by journal
	unswept map[string][]string     // by journal: the partitions that may still need it; see needed
}

// NewForeignJournals makes no file call.
func NewForeignJournals(place JournalPlace, log zerolog.Logger) *ForeignJournals {
	return &ForeignJournals{JournalPlace: place, log: log, indexes: map[string]*sharedIndex{}, unswept: map[string][]string{}}
}

// sharedIndex is one fence and one scan of a journal, for all partitions that are taken from it. It
// may be older than a takeover's claim: nothing is acknowledged from a journal after its fence.
type sharedIndex struct {
	fenced atomic.Bool   // set after the fence, before the scan
	loaded chan struct{} // closed when index, close and err have their final values
	index  *journal.Index
	close  func()
	err    error

	// These are guarded by ForeignJournals.mu.
	users    int
	released time.Time // when the last use ended
}

func (p JournalPlace) parentPath() string { return path.Join(p.Root, journal.Dir) }

// fence returns the fenced journal, and a function that closes it.
func (p JournalPlace) fence(name string) (*journal.Fenced, func(), error) {
	return p.openJournal(name, func(parent vfs.Dir) (*journal.Fenced, error) {
		return journal.Fence(parent, name, p.Volume.RemoveClaim)
	})
}

func (p JournalPlace) openJournal(name string, open func(parent vfs.Dir) (*journal.Fenced, error)) (*journal.Fenced, func(), error) {
	parent, err := p.Volume.OpenDir(p.parentPath())
	if err != nil {
		return nil, nil, p.explainMissing(name, err)
	}
	fenced, err := open(parent)
	if err != nil {
		_ = parent.Close()
		return nil, nil, &logdir.StorageError{Op: "fence journal", Path: path.Join(p.parentPath(), name), Err: err}
	}
	return fenced, func() {
		fenced.Close()
		_ = parent.Close()
	}, nil
}

// explainMissing returns the error for a journal.Dir that cannot be opened. A missing one is
// damage: kaas never removes it, so the journal was lost and not swept.
func (p JournalPlace) explainMissing(name string, err error) error {
	if logdir.IsGone(err) {
		if missing, _ := p.Volume.Lacks(p.parentPath()); missing {
			return lostJournal(p.Root, name)
		}
	}
	return &logdir.StorageError{Op: "open journals", Path: p.parentPath(), Err: err}
}

// WithFenced fences a journal, and calls use while it is open.
func (p JournalPlace) WithFenced(name string, use func(*journal.Fenced) error) error {
	fenced, closeFenced, err := p.fence(name)
	if err != nil {
		return err
	}
	defer closeFenced()
	return use(fenced)
}

// FenceJournals fences every journal in the journal.Dir of root, so that no leader acknowledges
// anything more without a check of its partition's own claim.
func FenceJournals(root vfs.Dir) error {
	parent, err := root.OpenDir(journal.Dir)
	if logdir.IsGone(err) {
		// The error may come from a cached lookup. Only a listing proves that there are no
		// journals.
		if listed, listErr := logdir.IsListed(root, journal.Dir); listErr == nil && !listed {
			return nil
		}
	}
	if err != nil {
		return &logdir.StorageError{Op: "open journals", Path: root.Path(), Err: err}
	}
	defer parent.Close()
	all, err := journal.List(parent)
	if err != nil {
		return &logdir.StorageError{Op: "list journals", Path: parent.Path(), Err: err}
	}
	for _, j := range all {
		fenced, err := journal.Fence(parent, j.Name, claim.Remove)
		if err != nil {
			return &logdir.StorageError{Op: "fence journal", Path: parent.Path() + "/" + j.Name, Err: err}
		}
		fenced.Close()
	}
	return nil
}

// withIndex fences and indexes a journal, unless that has been done, and calls use. After an error
// the next call begins anew. If this call makes the scan, turn paces its reads; nil means no
// pacing.
func (f *ForeignJournals) withIndex(name string, turn pace.Turn, use func(*journal.Index) error) error {
	f.mu.Lock()
	shared, known := f.indexes[name]
	if !known {
		shared = &sharedIndex{loaded: make(chan struct{}), close: func() {}}
		f.indexes[name] = shared
	}
	shared.users++
	f.mu.Unlock()
	if !known {
		shared.err = f.load(name, turn, shared)
		close(shared.loaded)
	}
	<-shared.loaded
	err := shared.err
	if err == nil {
		err = f.readError(name, use(shared.index))
	}
	f.release(name, shared, err != nil)
	return err
}

// load fences and scans a journal, and fills in shared. The journal stays open until shared.close.
func (f *ForeignJournals) load(name string, turn pace.Turn, shared *sharedIndex) error {
	fenced, closeFenced, err := f.fence(name)
	if err != nil {
		return err
	}
	shared.fenced.Store(true)
	fenced.Turn = turn
	fenced.Scanned = func(at journal.Extent) {
		f.Volume.ScannedEntries.Add(1)
		f.Volume.Bandwidth.Count(bandwidth.Takeover, int64(at.Size))
	}
	shared.index, err = indexJournal(fenced, f.Root, name)
	if err != nil {
		closeFenced()
		return f.readError(name, err)
	}
	f.saveInvalid(name, shared.index)
	shared.close = func() {
		shared.index.Close()
		closeFenced()
	}
	return nil
}

func (f *ForeignJournals) readError(name string, err error) error {
	switch {
	case err == nil, errors.As(err, new(*logdir.CorruptionError)):
		return err
	case errors.Is(err, journal.ErrFutureVersion):
		return fmt.Errorf("%w: %w", err, logdir.ErrFutureVersion)
	}
	return &logdir.StorageError{Op: "read journal", Path: path.Join(f.parentPath(), name), Err: err}
}

// release ends one use of an index. If that use has failed, it drops the index, so that the next
// caller loads a new one. The last user of a dropped index closes it.
func (f *ForeignJournals) release(name string, shared *sharedIndex, failed bool) {
	f.mu.Lock()
	shared.users--
	shared.released = time.Now()
	if failed && f.indexes[name] == shared {
		delete(f.indexes, name)
	}
	last := shared.users == 0 && f.indexes[name] != shared
	f.mu.Unlock()
	if last {
		shared.close()
	}
}

// HasIndexes reports whether CloseUnused may have anything to close.
func (f *ForeignJournals) HasIndexes() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.indexes) > 0
}

// CloseUnused drops the indexes that have had no user for at least linger.
func (f *ForeignJournals) CloseUnused(linger time.Duration) {
	var unused []*sharedIndex
	f.mu.Lock()
	for name, shared := range f.indexes {
		if shared.users == 0 && time.Since(shared.released) >= linger {
			delete(f.indexes, name)
			unused = append(unused, shared)
		}
	}
	f.mu.Unlock()
	for _, shared := range unused {
		shared.close()
	}
}

// fencedJournals names the journals that this process has durably fenced, and whose shared index it
// has not dropped yet. A takeover whose journal is among them need not list its directory again
// after the fence; see listAfterFence. f may be nil.
func (f *ForeignJournals) fencedJournals() (names []string) {
	if f == nil {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for name, shared := range f.indexes {
		if shared.fenced.Load() {
			names = append(names, name)
		}
	}
	return names
}

// indexJournal scans a journal. A missing journal is damage if it was lost with its journal.Dir,
// and not swept. root and name serve only that error.
func indexJournal(opened *journal.Fenced, root, name string) (*journal.Index, error) {
	lost, err := opened.Lost()
	switch {
	case err != nil:
		return nil, err
	case lost:
		return nil, lostJournal(root, name)
	}
	return opened.Index()
}

func lostJournal(root, name string) error {
	return &logdir.CorruptionError{Dir: root, File: journal.Dir, Offset: -1, Cause: "journal " + name + " is missing, and may have held acknowledged records"}
}

// peekJournal reads a journal without fencing it.
func peekJournal(parent vfs.Dir, name string, use func(*journal.Index) error) error {
	opened, err := journal.Peek(parent, name)
	if err != nil {
		return err
	}
	defer opened.Close()
	index, err := indexJournal(opened, ".", name)
	if err != nil {
		return err
	}
	defer index.Close()
	return use(index)
}

// read calls use with the index of a journal. With fence, it fences the journal and uses the shared
// index. Without, it builds an index for this call and changes nothing.
func (f *ForeignJournals) read(name string, fence bool, use func(*journal.Index) error) error {
	if fence {
		return f.withIndex(name, nil, use)
	}
	parent, err := f.Volume.OpenDir(f.parentPath())
	if err != nil {
		return f.explainMissing(name, err)
	}
	defer parent.Close()
	return f.readError(name, peekJournal(parent, name, use))
}

// saveInvalid reports the parts of a journal that cannot be read, and copies them beside it: the
// sweeper removes the journal. Each part is reported once, by the process that saves it.
//
// Two processes that save a part at once write the same bytes; see FilePart.save.
func (f *ForeignJournals) saveInvalid(name string, index *journal.Index) {
	for _, invalid := range index.Invalid() {
		saved := SavedName(name+"."+invalid.File, max(invalid.Position, 0))
		parent, err := f.Volume.OpenDir(f.parentPath())
		if err == nil {
			_, statErr := parent.Stat(saved)
			alreadySaved := statErr == nil
			if !alreadySaved {
				err = f.Volume.WriteSaved(parent, saved, invalid.Data)
			}
			_ = parent.Close()
			if alreadySaved {
				continue
			}
		}
		level := zerolog.WarnLevel
		message := "dropped the end of a journal: a write that a crash cut short, or damage that looks like one"
		if invalid.Damaged {
			level = zerolog.ErrorLevel
			message = "journal is damaged: partitions that may have lost records stay offline until they are repaired"
		}
		fields := map[string]any{}
		if len(invalid.Data) > 0 && err == nil {
			fields["saved_as"] = path.Join(f.parentPath(), saved)
		}
		f.log.WithLevel(level).Fields(fields).Str("volume", f.Volume.ID).Str("journal", name).Str("file", invalid.File).Int64("position", invalid.Position).
			AnErr("not_saved", err).Msg(message)
	}
}

// listJournals names the journals of the place, except for those whose creation has not completed.
func (p JournalPlace) listJournals() (names []string, err error) {
	parent, err := p.Volume.OpenDir(p.parentPath())
	if err != nil {
		return nil, p.Volume.UnlessMissing(p.parentPath(), err)
	}
	defer parent.Close()
	all, err := journal.List(parent)
	for _, j := range all {
		if !j.Unfinished {
			names = append(names, j.Name)
		}
	}
	return names, err
}

// partitionsBelow finds the directories with a manifest in and below at. at and the results are
// paths from the place's root. It skips .snapshot and .zfs, in which file servers show snapshots of
// the same partitions.
func (p JournalPlace) partitionsBelow(at string) (paths []string, err error) {
	dir, err := p.Volume.OpenDir(path.Join(p.Root, at))
	if err != nil {
		return nil, nilIfForeign(err)
	}
	entries, err := dir.List()
	_ = dir.Close()
	if err != nil {
		return nil, nilIfForeign(err)
	}
	for _, entry := range entries {
		if _, is := logdir.ParseManifest(entry.Name); is {
			return []string{at}, nil
		}
	}
	for _, entry := range entries {
		if !entry.IsDir || entry.Name == journal.Dir || entry.Name == ".snapshot" || entry.Name == ".zfs" {
			continue
		}
		below, err := p.partitionsBelow(path.Join(at, entry.Name))
		if err != nil {
			return nil, err
		}
		paths = append(paths, below...)
	}
	return paths, nil
}

// nilIfForeign returns nil for the error of a directory that has gone, or that kaas may not read,
// such as lost+found.
func nilIfForeign(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return nil
	}
	return logdir.NilIfGone(err)
}
