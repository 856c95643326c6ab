package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/bandwidth"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// This file copies a partition's files for a move to another volume; move.go has the protocol.
// Segment files only grow, so a copy is a prefix of its original, and each round appends the rest.
// Nobody reads the copies before the move is decided, so an unfinished one is only garbage.
//
// The rounds run while the partition takes appends. For the last bytes the move pauses appends
// (mover.paused), and calls copySegment, addPending and syncAll. Producers wait during that pause,
// so the copy then waits for no bandwidth. mover.call gives a file call a permit and a deadline.

// copyChunk is how many bytes are read and written at once, at most.
const copyChunk = 1 << 20

// fileCopy is a file in the directory that a partition moves to.
type fileCopy struct {
	name     string
	file     vfs.File    // nil while it is closed
	made     bool        // the file has been created
	size     int64       // bytes written so far
	unsynced bool        // it was written since its last sync
	pieces   pace.Writer // divides the writes into turns of the target's bandwidth
}

// copyOf returns the state of a file's copy. The copy itself is made by its first write.
func (m *mover) copyOf(name string) *fileCopy {
	c := m.copies[name]
	if c == nil {
		c = &fileCopy{name: name}
		m.copies[name] = c
	}
	return c
}

// size returns how many bytes of a file have been copied.
func (m *mover) size(name logdir.SegmentName) int64 {
	if c := m.copies[name.String()]; c != nil {
		return c.size
	}
	return 0
}

// left returns how many bytes are still to be copied, and updates the total that
// MoveOptions.Progress gets.
func (m *mover) left() int64 {
	var left int64
	for _, s := range *m.p.segments.Load() {
		for file, size := range s.FileSizes() {
			left += max(size-m.size(file.Name), 0)
		}
	}
	m.total = m.copied + left
	return left
}

// round copies the bytes that are not copied yet, and syncs them. It skips a segment that
// retention, DeleteRecords or compaction removes meanwhile, and the partial copy of that is
// garbage.
func (m *mover) round(ctx context.Context) error {
	segments := *m.p.segments.Load()
	for i, s := range segments {
		err := m.copySegment(ctx, s)
		if err == nil {
			// The segment remembers the result, so that mover.manifest makes no file call for it
			// while appends are paused.
			_, err = s.NewestTimestamp()
		}
		if logdir.IsGone(err) && !slices.Contains(*m.p.segments.Load(), s) {
			continue
		}
		if err != nil {
			return err
		}
		grows := i+1 == len(segments)
		for _, file := range s.Files() {
			if err := m.syncCopy(ctx, file, grows); err != nil {
				return err
			}
		}
	}
	return nil
}

// copySegment copies the bytes that the copies of a segment's files still lack.
func (m *mover) copySegment(ctx context.Context, s *segment.Segment) error {
	if err := s.MeasureIndexes(); err != nil {
		return err
	}
	counted := s.FileSizes() // the bytes of each file that are part of the log
	for _, file := range s.Files() {
		if err := m.copyFile(ctx, file, counted[file]); err != nil {
			return err
		}
	}
	if s.Compacted() && !m.copyOf(s.Log.Name.String()).made {
		return m.write(ctx, m.copyOf(s.Log.Name.String()), nil) // an empty compacted file must exist too
	}
	return nil
}

// copyFile extends the copy of a file to a length of until bytes.
func (m *mover) copyFile(ctx context.Context, file *segment.File, until int64) error {
	for size := m.size(file.Name); size < until; size = m.size(file.Name) {
		data := make([]byte, min(copyChunk, until-size))
		if err := m.read(ctx, file, data, size); err != nil {
			return err
		}
		if err := m.write(ctx, m.copyOf(file.Name.String()), data); err != nil {
			return err
		}
		if err := m.pace(ctx); err != nil {
			return err
		}
	}
	return nil
}

// read fills data from a source file. Unless appends are paused, it reads in pieces, each of which
// waits for the source's bandwidth.
func (m *mover) read(ctx context.Context, file *segment.File, data []byte, position int64) error {
	v := m.p.volume
	readFull := func(piece []byte, at int64) error {
		return m.call(ctx, v, func() error { return file.ReadFull(piece, at) })
	}
	if m.paused {
		return readFull(data, position)
	}
	return v.Bandwidth.ReadPieces.Read(v.Bandwidth.Background(ctx, bandwidth.Move), data, position, readFull)
}

// writer returns the writer of an open copy, whose calls end with ctx. Unless appends are paused,
// each call first waits for its turn in the target's bandwidth. Only then does the call take a
// permit and start its deadline, so that the wait does not count as a stall.
func (m *mover) writer(ctx context.Context, c *fileCopy) pace.File {
	file := boundedFile{c.file, func(f func() error) error { return m.call(ctx, m.target, f) }}
	if m.paused {
		return file
	}
	c.pieces.File = file
	c.pieces.Pieces = &m.target.Bandwidth.WritePieces
	c.pieces.Turn = m.target.Bandwidth.Background(ctx, bandwidth.Move)
	return &c.pieces
}

// boundedFile makes its calls through mover.call.
type boundedFile struct {
	file vfs.File
	call func(func() error) error
}

func (f boundedFile) Sync() error { return f.call(f.file.Sync) }

func (f boundedFile) WriteAt(data []byte, position int64) (int, error) {
	write := func() error {
		_, err := f.file.WriteAt(data, position)
		return err
	}
	if err := f.call(write); err != nil {
		return 0, err
	}
	return len(data), nil
}

// write appends to a copy, which it makes or opens.
func (m *mover) write(ctx context.Context, c *fileCopy, data []byte) error {
	const essential = false // a move must leave the target's last space to appends
	if !m.target.Spare(int64(len(data)), essential) {
		return fmt.Errorf("%s: %w", m.o.Dir.Path(), ErrStorageFull)
	}
	if c.file == nil {
		if err := m.open(ctx, c); err != nil {
			return m.failed("open", c, err)
		}
	}
	if _, err := m.writer(ctx, c).WriteAt(data, c.size); err != nil {
		return m.failed("write", c, err)
	}
	c.size += int64(len(data))
	c.unsynced = true
	m.copied += int64(len(data))
	m.credit.Spend(float64(len(data)))
	return nil
}

func (m *mover) open(ctx context.Context, c *fileCopy) error {
	open := m.o.Dir.Create
	if c.made {
		open = m.o.Dir.OpenWrite
	}
	var file vfs.File
	openFile := func() error {
		opened, err := open(c.name)
		if err == nil {
			file = opened
		}
		return err
	}
	// A call that hangs can still succeed after the move has stopped waiting for it.
	closeAbandoned := func() {
		if file != nil {
			_ = file.Close()
		}
	}
	if err := m.call(ctx, m.target, openFile, closeAbandoned); err != nil {
		return err
	}
	c.file = file
	c.made = true
	return nil
}

func (m *mover) failed(op string, c *fileCopy, err error) error {
	err = logdir.AsFull(err)
	return &StorageError{Op: op + " copy", Path: m.o.Dir.Path() + "/" + c.name, Err: err}
}

func (m *mover) sync(ctx context.Context, c *fileCopy) error {
	if !c.unsynced {
		return nil
	}
	if err := m.writer(ctx, c).Sync(); err != nil {
		return m.failed("sync", c, err)
	}
	c.unsynced = false
	return nil
}

// syncCopy syncs the copy of a file. Unless the file still grows, it then closes the file and its
// copy, because a log can have any number of files.
func (m *mover) syncCopy(ctx context.Context, file *segment.File, grows bool) error {
	c := m.copies[file.Name.String()]
	if c == nil || c.file == nil {
		return nil
	}
	if err := m.sync(ctx, c); err != nil || grows {
		return err
	}
	file.CloseUnused()
	return m.closeCopy(ctx, c)
}

func (m *mover) closeCopy(ctx context.Context, c *fileCopy) error {
	closing := c.file
	c.file = nil
	if err := m.call(ctx, m.target, closing.Close); err != nil {
		return m.failed("close", c, err)
	}
	return nil
}

// addPending completes the copies of a segment's indexes with the entries below the offset end that
// the source has in memory only. The copy's manifest puts the recovery point at end, so the next
// leader will not rebuild them.
func (m *mover) addPending(ctx context.Context, s *segment.Segment, end int64) error {
	offsets, times := s.Index.Pending(end - s.Base)
	for _, add := range []struct {
		file *segment.File
		data []byte
	}{
		{&s.Offsets, segment.EncodeOffsetEntries(offsets)},
		{&s.Times, segment.EncodeTimeEntries(times)},
		{&s.Transactions, segment.EncodeAborted(s.Aborted.Pending(end))},
	} {
		if len(add.data) == 0 {
			continue
		}
		if err := m.write(ctx, m.copyOf(add.file.Name.String()), add.data); err != nil {
			return err
		}
	}
	return nil
}

// syncAll syncs the last bytes of all copies, and their names, in parallel.
func (m *mover) syncAll(ctx context.Context) error {
	syncs := []func() error{func() error {
		if err := m.call(ctx, m.target, m.o.Dir.Sync); err != nil {
			return &StorageError{Op: "sync directory", Path: m.o.Dir.Path(), Err: err}
		}
		return nil
	}}
	for _, c := range m.copies {
		if c.unsynced {
			syncs = append(syncs, func() error { return m.sync(ctx, c) })
		}
	}
	results := make(chan error, len(syncs))
	for _, sync := range syncs {
		go func() { results <- sync() }()
	}
	var errs []error
	for range syncs {
		errs = append(errs, <-results)
	}
	return errors.Join(errs...)
}

// pace reports the progress, and throttles the copy.
func (m *mover) pace(ctx context.Context) error {
	if m.o.Progress != nil {
		m.total = max(m.total, m.copied)
		m.o.Progress(m.copied, m.total)
	}
	if m.hurry || m.o.BytesPerSecond <= 0 {
		return nil
	}
	rate := float64(m.o.BytesPerSecond)
	// write has spent the credit, so a negative balance is the bytes that were copied too early.
	balance := m.credit.Refill(rate, math.Inf(1))
	debt := -balance
	return retry.Sleep(ctx, time.Duration(debt/rate*float64(time.Second)))
}

// close closes all files in the background, because a volume that hangs could block it for long.
func (m *mover) close() {
	open := []io.Closer{m.o.Dir}
	for _, c := range m.copies {
		if c.file != nil {
			open = append(open, c.file)
		}
	}
	closeAll := func() {
		for _, c := range open {
			_ = c.Close() // all data that matters was synced
		}
	}
	if err := m.p.engine.start(closeAll); err != nil {
		closeAll() // a closed engine starts no goroutine
	}
}

// copySaved copies the .saved files, in which takeovers and repairs keep the bytes that they have
// dropped from the log, for the operator. No file of that kind appears during a leadership, but the
// operator may delete one at any time.
func (m *mover) copySaved(ctx context.Context) error {
	var entries []vfs.Entry
	err := m.call(ctx, m.p.volume, func() (err error) {
		entries, err = m.p.dir.List()
		return err
	})
	if err != nil {
		return &StorageError{Op: "list", Path: m.p.dir.Path(), Err: err}
	}
	for _, entry := range entries {
		if !entry.IsDir && strings.HasSuffix(entry.Name, ".saved") {
			if err := m.copySavedFile(ctx, m.copyOf(entry.Name)); err != nil {
				return err
			}
		}
	}
	return nil
}

// copySavedFile copies chunks until one is short, or the file is gone.
func (m *mover) copySavedFile(ctx context.Context, c *fileCopy) error {
	for n := copyChunk; n == copyChunk; {
		data := make([]byte, copyChunk)
		position := c.size
		// Each call opens the file itself, so that an abandoned call also closes it.
		err := m.call(ctx, m.p.volume, func() error {
			file, err := m.p.dir.Open(c.name)
			if err != nil {
				return err
			}
			defer file.Close()
			n, err = file.ReadAt(data, position)
			if errors.Is(err, io.EOF) {
				return nil
			}
			return err
		})
		if logdir.IsGone(err) {
			break
		}
		if err != nil {
			return &StorageError{Op: "read", Path: m.p.dir.Path() + "/" + c.name, Err: err}
		}
		if err := m.write(ctx, c, data[:n]); err != nil {
			return err
		}
		if err := m.pace(ctx); err != nil {
			return err
		}
	}
	if c.file == nil {
		return nil
	}
	return cmp.Or(m.sync(ctx, c), m.closeCopy(ctx, c))
}
