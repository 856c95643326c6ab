package volume

import (
	"errors"
	"io/fs"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/clock"
	"github.com/kaas-rs/kaas/kaas-storage/internal/claim"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// clockName is the clock file, which is empty. Its modification time carries a trusted time over
	// to the next start.
	clockName = ".kaas-clock"
	// clockInterval is the time between two looks at the time of a file system.
	clockInterval = 10 * time.Minute
	// longDowntime is how far the file system's time may be ahead of the clock file at the start, and
	// still be trusted at once. A volume is rarely out of use for longer.
	longDowntime = 24 * time.Hour
)

// volumeClock is the time of day according to the file system of a volume. Data expires only when
// it is old by both this clock and the machine's. Otherwise a machine whose clock is ahead would
// remove records that are seconds old.
//
// A file server has a clock of its own, but a local disk only repeats the machine's. So the clock
// file is a further check: a time that is more than longDowntime ahead of it at the start counts as
// a jump, and is trusted only after clock.JumpDelay, an hour.
//
// There are thus two times. The reported time is what the file system says. The trusted time is the
// same, except that it stays behind during the wait after a forward jump.
type volumeClock struct {
	trusted *clock.Clock             // the trusted time
	last    atomic.Pointer[fileTime] // the basis of the reported time; see now
}

// fileTime is one reading of a file system's clock.
type fileTime struct {
	reported time.Time // the file system's time
	at       time.Time // this process's time at that moment
}

// openClock reads the file system's time. That needs a new directory, so on a full volume it takes
// the machine's time instead. If the clock file is more than longDowntime older, the trusted time
// starts at that of the file.
func openClock(root vfs.Dir) (*volumeClock, error) {
	c := &volumeClock{}
	if err := c.ask(root); err != nil {
		if !logdir.IsFull(err) {
			return nil, err
		}
		c.last.Store(&fileTime{reported: time.Now(), at: time.Now()})
	}
	from := c.now()
	switch entry, err := root.Stat(clockName); {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return nil, &logdir.StorageError{Op: "stat clock file", Path: root.Path(), Err: err}
	case from.Sub(entry.ModTime) > longDowntime:
		from = entry.ModTime
	}
	c.trusted = clock.Resume(from, c.now)
	return c, c.keep(root)
}

// now returns the file system's last reported time, plus the time that has passed since.
func (c *volumeClock) now() time.Time {
	last := c.last.Load()
	return last.reported.Add(time.Since(last.at))
}

// due reports whether it is time to ask again.
func (c *volumeClock) due() bool { return time.Since(c.last.Load().at) >= clockInterval }

// refresh asks the file system for its time, and renews the clock file. After an error the clock
// runs on from its last reading, and the next attempt is due a whole clockInterval later.
func (c *volumeClock) refresh(root vfs.Dir) error {
	if err := c.ask(root); err != nil {
		c.last.Store(&fileTime{reported: c.now(), at: time.Now()})
		return err
	}
	return c.keep(root)
}

// ask reads the file system's time from a new directory, whose modification time no client can have
// cached.
func (c *volumeClock) ask(root vfs.Dir) error {
	reported, err := claim.FileSystemTime(root)
	if err != nil {
		return err
	}
	c.last.Store(&fileTime{reported: reported, at: time.Now()})
	return nil
}

// keep rewrites the clock file for the next start, unless the trusted time is still behind after a
// jump. The file would then record the doubtful time, and a restart would trust that time at once.
//
// The file is replaced by a rename. Every process on the volume may do that at any time without a
// fence, because each writes the current time.
func (c *volumeClock) keep(root vfs.Dir) error {
	if now := c.now(); c.trusted.Now().Before(now) {
		return nil
	}
	if err := vfs.WriteFileAtomic(root, clockName, nil); err != nil && !logdir.IsFull(err) {
		return &logdir.StorageError{Op: "write clock file", Path: root.Path(), Err: err}
	}
	return nil
}

// Later returns the later of now and the file system's reported time. It is for timestamps that are
// stored, which would make data expire early if this machine's clock were behind.
func (v *Volume) Later(now time.Time) time.Time {
	if v.clock == nil {
		return now
	}
	if reported := v.clock.now(); reported.After(now) {
		return reported
	}
	return now
}

// Earlier returns the earlier of now and the file system's trusted time. It is for deciding what
// has expired, so that one clock that is ahead removes nothing.
func (v *Volume) Earlier(now time.Time) time.Time {
	if v.clock == nil {
		return now
	}
	if reported := v.clock.trusted.Now(); reported.Before(now) {
		return reported
	}
	return now
}

// RefreshClock asks the file system for its time, if clockInterval has passed since the last try.
func (v *Volume) RefreshClock() error {
	if v.clock == nil || !v.clock.due() {
		return nil
	}
	root, err := v.FS.OpenDir(".")
	if err != nil {
		return &logdir.StorageError{Op: "open volume", Path: ".", Err: err}
	}
	defer root.Close()
	return v.clock.refresh(root)
}
