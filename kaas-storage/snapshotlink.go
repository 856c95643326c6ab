package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"maps"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// linker stores one partition in a snapshot's directory, as hard links to the live log's files and
// a manifest of its own. A snapshot shows one instant, at which Engine.Hold has stopped all of its
// partitions. The live log has moved on since, so the linker goes by the note, which has the log
// end and the other state of that instant; see pendingSnapshots.
//
// A link shares its bytes with the live log, so the bytes that count must never change. That gives
// three kinds of segment:
//
//   - The last one is copied up to its noted lengths if it still takes appends. It is small,
//     because the note has sealed a large one.
//   - Any other that ends an epoch is linked, and marked SnapshotFile.MayBeLonger. The manifest
//     says how many of its bytes count, and the live log may still truncate the rest.
//   - All others are complete, and are linked.
type linker struct {
	p        *Partition
	snapshot *Snapshot
	note     *snapshotNote
	segments []*segment.Segment // below the noted end
	manifest *manifest.Manifest
	deadline *time.Timer // expires if the calls for one file take too long; see proceed

	dir   vfs.Dir
	files []SnapshotFile
}

// link stores a partition in the snapshot's directory. The caller has the maintenance lock.
//
// It first moves the live recovery point past every byte that it links. A takeover of the live log
// truncates the last segment to that point, and would otherwise truncate the shared file.
//
// A failure may leave the directory half filled, so it counts only after a success, and its name is
// never used again. The claim check at the end of store proves that this leader still led after the
// links were made. Otherwise a later leader could have acknowledged records that the snapshot
// lacks, or removed its files.
func (s *Snapshot) link(p *Partition, note *snapshotNote) (SnapshotPartition, error) {
	if s.options.Dir == nil {
		return SnapshotPartition{}, errors.New("SnapshotOptions.Dir is nil")
	}
	c := &p.checkpointer
	if c.manifest.RecoveryPoint < note.end {
		if err := c.checkpoint(s.ctx, func(*manifest.Manifest) {}); err != nil {
			return SnapshotPartition{}, err
		}
	}
	l := &linker{p: p, snapshot: s, note: note}
	l.segments = slices.DeleteFunc(slices.Clone(*p.segments.Load()), func(later *segment.Segment) bool { return later.Base >= note.end })
	l.manifest = l.closedManifest(*c.manifest)
	if err := l.manifest.Validate(); err != nil {
		// A ResetMirror that began before Engine.Hold can have moved the log start past the noted
		// end. Nothing else can do that.
		return SnapshotPartition{}, fmt.Errorf("the log was reset during the snapshot: %w", err)
	}
	stalled, stall := context.WithCancelCause(context.Background())
	defer stall(nil)
	l.deadline = time.AfterFunc(p.engine.options.IODeadline, func() { stall(ErrStalled) })
	defer l.deadline.Stop()
	if err := p.engine.blocking(stalled, p.volume, func() error { return l.store(stalled) }); err != nil {
		return SnapshotPartition{}, logdir.AsFull(err)
	}
	s.spend(callsOfFile * len(l.files)) // delays later links; see SnapshotOptions.CallsPerSecond
	slices.SortFunc(l.files, func(a, b SnapshotFile) int { return cmp.Compare(a.Name, b.Name) })
	return SnapshotPartition{LogStart: l.manifest.LogStart, LogEnd: note.end, LocalStart: l.manifest.FirstLocal(), Files: l.files}, nil
}

// closedManifest turns a copy of the live manifest into the snapshot's. It ends the leader's epoch
// at the noted end, as the first manifest of a next leader would. A takeover of the snapshot then
// has no tail to scan, and so neither reads nor truncates what a linked file has after that end.
func (l *linker) closedManifest(m manifest.Manifest) *manifest.Manifest {
	n := l.note
	m.RecoveryPoint = n.end
	m.Producers = n.producers
	m.Mirror = n.mirror
	m.LeaderEpochs = n.epochs.Trim(m.LogStart)
	m.Modified = make(map[string]int64)
	m.Aborted = segment.AbortedSums{}
	if n.last != nil {
		m.RecoverySegment = n.last.Base
		m.Recovery = n.counts
	}
	// The transaction index of the last segment may have grown since the note.
	for i, s := range l.segments {
		if s == n.last {
			maps.Copy(m.Aborted, n.aborted)
		} else {
			m.Aborted.Add(l.segments[i:i+1], n.end)
		}
	}
	return manifest.Successor(&m, m.Epoch+1)
}

// store makes all file calls of the link. The context stalled ends when the calls for one file
// exceed their deadline. link then returns and the maintenance lock is released, so store must stop
// before its next file.
func (l *linker) store(stalled context.Context) (err error) {
	if err := l.proceed(stalled, logdir.FileBlock); err != nil {
		return err
	}
	l.dir, err = l.snapshot.options.Dir(l.p)
	if err != nil {
		return err
	}
	defer l.dir.Close()
	defer l.p.dir.CloseUnused() // thousands of partitions cannot all keep their directory open
	for _, s := range l.segments {
		if err := l.storeSegment(stalled, s); err != nil {
			return l.p.claim.Explain(err)
		}
	}
	l.manifest.Segments = segment.NewTable(l.segments, l.note.end, l.note.row)
	data, err := l.manifest.Encode()
	if err != nil {
		return err
	}
	name := logdir.ManifestName(l.manifest.Epoch)
	if err := l.write(stalled, name, data); err != nil {
		return err
	}
	l.files = append(l.files, SnapshotFile{Name: name, Size: int64(len(data)), Checksum: new(crc32.Checksum(data, logdir.Castagnoli))})
	if err := l.dir.Sync(); err != nil {
		return &StorageError{Op: "sync directory", Path: l.dir.Path(), Err: err}
	}
	return l.p.claim.Check()
}

// proceed is called before each file, with the bytes of space that the file needs. It returns an
// error if the link must stop, and otherwise restarts the deadline.
func (l *linker) proceed(stalled context.Context, size int64) error {
	if err := cmp.Or(context.Cause(stalled), l.snapshot.dropped(), l.p.Err()); err != nil {
		return err
	}
	// A snapshot is not essential work, so it must leave some space to appends.
	if size > 0 && !l.p.volume.Spare(max(size, logdir.FileBlock), false) {
		return fmt.Errorf("%w: volume %s keeps its remaining space for producers", ErrStorageFull, l.p.volume.ID)
	}
	l.deadline.Reset(l.p.engine.options.IODeadline)
	return nil
}

// storeSegment links or copies the files of a segment, as linker describes.
func (l *linker) storeSegment(stalled context.Context, s *segment.Segment) error {
	// A missing offset or time index is no error, here and below, because a log works without it.
	if err := s.MeasureIndexes(); err != nil && !logdir.IsGone(err) {
		return err
	}
	newest, err := s.NewestTimestamp()
	if err != nil && !logdir.IsGone(err) {
		return err
	}
	// Retention judges a segment without timestamps by its file's modification time. A copy of the
	// snapshot would lose that time, so the manifest keeps it.
	if err != nil || newest < 0 {
		l.manifest.Modified[s.Log.Name.String()] = s.Modified.Load()
	}
	sizes := s.FileSizes()
	copied := s == l.note.last && l.note.grows
	if s == l.note.last {
		sizes = s.SizesAt(l.note.counts)
	}
	entry, closed := l.manifest.ClosedEpoch(s.Epoch)
	endsEpoch := !s.Compacted() && closed && entry.LastSegment == s.Base
	store := l.linkFile
	if copied {
		store = l.copyFile
	} else if s == l.note.last {
		// The writer may have extended the file with zeros ahead of the log end. They are cut off
		// before the link, because a later cut would change the linked file, and a backup tool
		// would read it again.
		s.CutEarly()
		defer s.Log.CloseUnused()
	}
	for _, file := range s.Files() {
		if sizes[file] == 0 && file != &s.Log { // compaction may leave an empty log file
			continue
		}
		switch err := store(stalled, file, sizes[file]); {
		case err == nil:
			l.files = append(l.files, SnapshotFile{Name: file.Name.String(), Size: sizes[file], MayBeLonger: endsEpoch && !copied})
		case !logdir.IsGone(err) || file == &s.Log || file == &s.Transactions:
			// Only a missing offset or time index is tolerated.
			return err
		}
	}
	return nil
}

func (l *linker) linkFile(stalled context.Context, file *segment.File, _ int64) error {
	if err := l.proceed(stalled, 0); err != nil {
		return err
	}
	if err := file.CheckLength(); err != nil {
		return l.p.failedRead(err)
	}
	name := file.Name.String()
	// The directory was empty, so the name can exist only if the NFS client has sent this call twice.
	if err := vfs.Link(l.p.dir, name, l.dir, name); err != nil && !errors.Is(err, fs.ErrExist) {
		return &StorageError{Op: "make a hard link of", Path: l.p.dir.Path() + "/" + name, Err: err}
	}
	return nil
}

func (l *linker) copyFile(stalled context.Context, file *segment.File, size int64) error {
	defer file.CloseUnused()
	data := make([]byte, size)
	if err := file.ReadFull(data, 0); err != nil {
		return err
	}
	return l.write(stalled, file.Name.String(), data)
}

func (l *linker) write(stalled context.Context, name string, data []byte) error {
	if err := l.proceed(stalled, int64(len(data))); err != nil {
		return err
	}
	file, err := l.dir.Create(name)
	if err == nil {
		if _, err = file.WriteAt(data, 0); err == nil {
			err = file.Sync()
		}
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		return &StorageError{Op: "write", Path: l.dir.Path() + "/" + name, Err: err}
	}
	return nil
}
