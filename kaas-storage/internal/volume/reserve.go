package volume

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/internal/printable"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// DefaultReserve is the size of the reserve file in bytes: enough for the claims and manifests
	// of many takeovers.
	DefaultReserve = 16 << 20

	reserveName = ".kaas-reserve"
	// trialName is written and removed to learn whether a quota leaves space.
	trialName       = ".kaas-reserve.trial"
	minTrialBackoff = time.Second
	maxTrialBackoff = 10 * time.Second
	// fillBlockBytes is the size of one write of random bytes.
	fillBlockBytes = 1 << 20
	// reserveWriteTime is how long another broker may take to write the reserve. On a slow file
	// server, brokers would otherwise replace each other's unfinished files for ever.
	reserveWriteTime = 30 * time.Second
)

// reserve tracks whether a volume is full, and manages the reserve file. That file holds random
// bytes, and its removal gives a full volume room for takeovers, checkpoints and deletions.
//
// A volume becomes full in one of two ways:
//
//   - Its measured or estimated free space runs short (Refresh, Admit).
//   - It refuses a write (NoteRefusal). Under a quota, the reported free space gives no warning.
//
// It takes appends again once enough space is free and the reserve file is whole (reopen). After a
// refusal, or if the file had to be written again, the write of a trial file must also succeed.
//
// A Volume whose FS is nil is the placeholder for partitions that were opened without a volume. It
// has no files of its own, and so no reserve.
//
// The files are never read, so no step need be atomic. Every process on the volume writes and
// removes them under the same names, without a fence.
type reserve struct {
	size    int64                 // of the whole reserve file; 0 if the volume has none
	full    atomic.Pointer[error] // why appends are refused; nil while they are taken
	refused atomic.Bool           // a write has failed, so the reported free space proves nothing

	lock       chan struct{} // holds a token while the files, or the fields below, are changed
	trials     int           // attempts to reopen that have failed in a row for lack of space
	retryAt    time.Time     // the end of the backoff after the last of them
	unfinished time.Time     // since when another broker seems to be writing the file; or zero
}

func (v *Volume) fullf(format string, arguments ...any) error {
	return &logdir.VolumeFullError{Volume: v.ID, Reason: fmt.Sprintf(format, arguments...)}
}

// Full reports whether the volume refuses appends; see FullError.
func (v *Volume) Full() bool { return v.reserve.full.Load() != nil }

// FullError returns nil while the volume takes appends.
func (v *Volume) FullError() error {
	if err := v.reserve.full.Load(); err != nil {
		return *err
	}
	return nil
}

// RetryWhenFull runs write, which must be safe to repeat. If write fails for lack of space, it runs
// again after NoteRefusal, and a third time after the release of the whole reserve.
func (v *Volume) RetryWhenFull(write func() error) error {
	err := write()
	if logdir.IsFull(err) && v.FS != nil {
		v.NoteRefusal(err)
		err = write()
		if logdir.IsFull(err) && v.ReleaseReserve() == nil {
			err = write()
		}
	}
	return logdir.AsFull(err)
}

// NoteRefusal marks the volume as full after a write has failed. It releases only half of the
// reserve, because under a quota other brokers go on appending until a write of their own fails,
// and may use up what is released. Further calls do nothing until the volume has reopened.
func (v *Volume) NoteRefusal(cause error) {
	if v.FS == nil {
		return // this Volume stands for all unknown volumes, and only one of them has refused
	}
	// An error is ignored, because the next write then fails too, and reports it.
	_ = v.withReserve(func(root vfs.Dir) error {
		if v.reserve.refused.Load() {
			return nil
		}
		v.markRefused(cause)
		return halveReserve(root)
	})
}

func (v *Volume) markRefused(cause error) {
	var errno syscall.Errno
	errors.As(cause, &errno)
	err := v.fullf("has refused a write (%s): check its free space and its quota", errno.Error())
	v.reserve.refused.Store(true)
	v.reserve.full.Store(&err)
}

// ReleaseReserve removes the reserve, the buffer reserve and any trial file.
func (v *Volume) ReleaseReserve() error {
	if v.FS == nil {
		return nil
	}
	v.buffers.noteRelease()
	return v.withReserve(func(root vfs.Dir) error {
		return logdir.RemoveNames(root, []string{reserveName, trialName, bufferReserveName})
	})
}

// withReserve calls change with the reserve's lock and the volume's root directory.
func (v *Volume) withReserve(change func(root vfs.Dir) error) error {
	v.reserve.lock <- struct{}{}
	defer func() { <-v.reserve.lock }()
	root, err := v.FS.OpenDir(".")
	if err == nil {
		defer root.Close()
		err = change(root)
	}
	if err != nil {
		return &logdir.StorageError{Op: "change reserve file", Path: ".", Err: err}
	}
	return nil
}

// Refresh measures the free space, and decides from it whether the volume is full. It releases the
// reserve when the space is nearly used up, and restores it when there is enough again.
func (v *Volume) Refresh() error {
	m, err := v.Measure()
	if err != nil {
		return err
	}
	if short := v.shortage(m.usage.Free, m.inodes, m); short != nil {
		v.reserve.full.Store(&short)
		// Essential appends stop at half of the margin, so the reserve is released before that.
		if m.usage.Free < m.Margin/4*3 {
			return v.ReleaseReserve()
		}
		return nil
	}
	// A full volume opens with more free space than it stopped at, so that it does not flap.
	inodes := m.InodeMargin + m.InodeMargin/2
	if v.Full() && (m.usage.Free < v.ReopensAt() || m.inodes < inodes) {
		wanted := printable.Bytes(v.ReopensAt()) + " of free space"
		if m.inodes < inodes {
			wanted = fmt.Sprint(inodes, " free inodes")
		}
		err := v.fullf("takes writes again from %s", wanted)
		if !v.reserve.refused.Load() { // a refused write stays the reported reason
			v.reserve.full.Store(&err)
		}
		return nil
	}
	// Without a reserve to restore or a refusal to disprove, the measurement alone decides.
	if v.reserve.size <= 0 && !v.reserve.refused.Load() {
		v.reserve.full.Store(nil)
		return nil
	}
	return v.withReserve(func(root vfs.Dir) error { return v.reopen(root, m) })
}

// ReopensAt is the free space in bytes from which a full volume takes appends again. That is the
// floor, plus room for the reserve and one margin. On a small volume this room is cut to a quarter
// of the volume, but never below the margin.
func (v *Volume) ReopensAt() int64 {
	m := v.Space.last.Load()
	room := addBytes(v.reserve.size, m.Margin)
	maxRoom := max(m.usage.Total/4, m.Margin)
	return addBytes(m.floor, min(room, maxRoom))
}

// reopen lets appends in if the reserve is whole, or can be made so. Refresh calls it whenever the
// free space suffices, even if the volume is not full: another broker may have released the
// reserve, and this one must not append into that space.
//
// A nil error does not mean that the volume is open. The outcome is in reserve.full.
func (v *Volume) reopen(root vfs.Dir, m *Measurement) error {
	r := &v.reserve
	entry, err := root.Stat(reserveName)
	wanted := m.Margin // the free space that must be left once the reserve is whole
	if v.Full() {
		wanted = addBytes(m.floor, m.Margin)
	}
	whole := err == nil && entry.Size >= r.size
	// A short file of odd size was left by halveReserve. One of even size may still be growing.
	unfinished := err == nil && !whole && entry.Size%2 == 0
	if !unfinished {
		r.unfinished = time.Time{}
	} else if r.unfinished.IsZero() {
		r.unfinished = time.Now()
	}
	switch {
	case whole && !r.refused.Load():
		// Nothing needs restoring, and the reported free space can be trusted.
		r.full.Store(nil)
		return nil
	case !whole && m.usage.Free-wanted < r.size-entry.Size:
		// The missing part of the reserve does not fit. An earlier reason for being full stays.
		err := v.fullf("has no free space for its reserve of %s", printable.Bytes(r.size))
		r.full.CompareAndSwap(nil, &err)
		return nil
	case time.Now().Before(r.retryAt), time.Since(r.unfinished) < reserveWriteTime:
		// The last attempt has failed recently, or another broker may still finish the file. The
		// volume stays as it is. A zero r.unfinished is long ago, and so causes no wait.
		return nil
	case !whole:
		err = writeFiller(root, reserveName, r.size)
	}
	// The reserve is whole now, but a quota may leave room for nothing more. So a volume that was
	// full must first take a trial of one margin.
	if err == nil && (r.refused.Load() || v.Full()) {
		err = tryWriting(root, m.Margin)
	}
	switch {
	case logdir.IsFull(err):
		// The reserve or the trial was refused. Their space is released again until the next
		// attempt.
		v.markRefused(err)
		r.trials++
		r.retryAt = time.Now().Add(retry.Delay(minTrialBackoff, maxTrialBackoff, r.trials))
		return removeReserve(root)
	case err != nil:
		return err
	}
	r.trials = 0
	r.unfinished = time.Time{}
	r.refused.Store(false)
	r.full.Store(nil)
	_, err = v.Measure() // m does not include a reserve that was just written
	return err
}

// TrialWrite returns nil if the volume takes size bytes, if necessary from its reserve.
func (v *Volume) TrialWrite(size int64) error {
	trial := func(root vfs.Dir) error { return tryWriting(root, size) }
	return v.RetryWhenFull(func() error { return v.withReserve(trial) })
}

// tryWriting returns nil if the volume has taken so many bytes, which it frees again.
func tryWriting(root vfs.Dir, size int64) error {
	return errors.Join(writeFiller(root, trialName, size), logdir.RemoveNames(root, []string{trialName}))
}

func removeReserve(root vfs.Dir) error {
	return logdir.RemoveNames(root, []string{reserveName, trialName})
}

// halveReserve truncates the reserve file to half of its size, or removes it if that fails. The new
// size is odd, so that reopen can tell the file from one that is still being written.
func halveReserve(root vfs.Dir) error {
	entry, err := root.Stat(reserveName)
	if err != nil || logdir.Truncate(root, reserveName, entry.Size/2|1) != nil {
		return removeReserve(root)
	}
	return nil
}

// writeFiller makes a file of random bytes anew: file systems that compress do not store zeros.
func writeFiller(root vfs.Dir, name string, size int64) error {
	if err := logdir.RemoveNames(root, []string{name}); err != nil || size <= 0 {
		return err
	}
	file, err := root.Create(name)
	if errors.Is(err, fs.ErrExist) {
		return nil // another process on this volume is writing it
	}
	if err != nil {
		return err
	}
	defer file.Close()
	err = fillRandom(vfs.SyncInPieces(file), 0, size)
	// Another broker took the unfinished file for a torn one, and writes its own. A write to the
	// removed file gives ESTALE on NFS, ENOENT on some FUSE mounts, and EBADF on JuiceFS.
	if logdir.IsGone(err) || errors.Is(err, syscall.EBADF) {
		return nil
	}
	return err
}

// fillRandom writes and syncs the bytes between two positions.
func fillRandom(file pace.File, from, to int64) error {
	block := make([]byte, min(to-from, fillBlockBytes))
	for at := from; at < to; at += int64(len(block)) {
		rand.Read(block) // each block anew, or deduplication would store only one
		if _, err := file.WriteAt(block[:min(int64(len(block)), to-at)], at); err != nil {
			return err
		}
	}
	return file.Sync()
}
