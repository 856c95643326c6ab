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
	// clockName is an empty file. Its modification time was trusted when it was made.
	clockName = ".kaas-clock"
	// clockInterval is the time between two looks at the time of a file system.
	clockInterval = 10 * time.Minute
	// longDowntime is how far the time may be ahead of the clock file at the start and be believed
	// at once: a volume is rarely out of use for longer.
	longDowntime = 24 * time.Hour
)

// volumeClock is the time of day by the file system of a volume. What is old on the volume must be
// so by this clock, too: a machine with a wrong clock would remove records that are seconds old.
//
// A file server has a clock of its own. A local disk has the machine's, which is all that there is
// to ask; so it is doubted for an hour where it is far ahead of the clock file.
type volumeClock struct {
	trusted *clock.Clock
	last    atomic.Pointer[fileTime]
}

// fileTime is what a file system said at a moment of this process.
type fileTime struct {
	reported time.Time
	at       time.Time
}

// openClock begins with the time that the clock file has, if it is far behind.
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

// now goes on from what the file system said last.
func (c *volumeClock) now() time.Time {
	last := c.last.Load()
	return last.reported.Add(time.Since(last.at))
}

// due reports whether it is time to ask again.
func (c *volumeClock) due() bool { return time.Since(c.last.Load().at) >= clockInterval }

// refresh asks the file system for its time. After an error it is asked again as much later.
func (c *volumeClock) refresh(root vfs.Dir) error {
	if err := c.ask(root); err != nil {
		c.last.Store(&fileTime{reported: c.now(), at: time.Now()})
		return err
	}
	return c.keep(root)
}

// ask makes a directory, because its time is the file system's whatever a client caches.
func (c *volumeClock) ask(root vfs.Dir) error {
	reported, err := claim.FileSystemTime(root)
	if err != nil {
		return err
	}
	c.last.Store(&fileTime{reported: reported, at: time.Now()})
	return nil
}

// keep makes the clock file anew for the next start, unless the time is in doubt: a process that is
// started again and again would believe itself.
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

// Later returns the later of now and the file system's time.
func (v *Volume) Later(now time.Time) time.Time {
	if v.clock == nil {
		return now
	}
	if reported := v.clock.now(); reported.After(now) {
		return reported
	}
	return now
}

// Earlier returns the earlier of now and the file system's time.
func (v *Volume) Earlier(now time.Time) time.Time {
	if v.clock == nil {
		return now
	}
	if reported := v.clock.trusted.Now(); reported.Before(now) {
		return reported
	}
	return now
}

// RefreshClock asks the file system for its time now and then.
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
