package clusterdir

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Level is a format level: the set of stored formats that the brokers of a cluster may write. Each
// level includes the lower ones. A release refuses a directory above the highest level it knows.
type Level int16

// BaseLevel is the level of a directory whose cluster.json names none.
const BaseLevel Level = 1

// latestLevel is the highest level that this package knows.
const latestLevel = Level(5)

// MaxLevel returns the default of Options.MaxLevel. It never rises: most formats of a level belong to
// the broker, which does not learn them from an upgrade of this module.
func MaxLevel() Level { return 5 }

// Format is a cluster's format level, and the progress of a change to it. All three levels are
// equal unless a release that changed the level online was interrupted. Level <= Target <= Ceiling always holds.
type Format struct {
	// Level is the highest level that brokers may write.
	Level Level `json:"level"`
	// Target is the level that was last asked for.
	Target Level `json:"target"`
	// Ceiling is the highest level whose formats may be stored. Only releases that support it
	// start.
	Ceiling Level `json:"ceiling"`
	// From is the level before a raise, until every broker has applied the new Level; otherwise 0.
	From Level `json:"from,omitzero"`
	// Epoch counts the changes of this value.
	Epoch int64 `json:"epoch"`
}

// FormatAt returns the format of a directory that was created at a level.
func FormatAt(level Level) Format { return Format{Level: level, Target: level, Ceiling: level} }

// Changing reports whether the level is being raised or lowered.
func (f Format) Changing() bool { return f.Level != f.Ceiling || f.From != 0 }

func (f Format) valid() bool {
	ordered := BaseLevel <= f.Level && f.Level <= f.Target && f.Target <= f.Ceiling
	return ordered && 0 <= f.From && f.From < f.Level && f.Epoch >= 0
}

func (f Format) checkSupported(highest Level) error {
	if f.Ceiling > highest {
		return fmt.Errorf("%s has format level %d, this software supports up to %d; start the later release again: %w",
			IdentityName, f.Ceiling, highest, storage.ErrFutureVersion)
	}
	return nil
}

// ErrFormatChanged means that SetFormat was given the successor of an outdated format.
var ErrFormatChanged = errors.New("the format level was changed meanwhile")

// formatTemporary begins the name of a cluster.json that is not in place yet.
const formatTemporary = ".format."

// Format reads the format level from cluster.json.
func (d *Dir) Format() (Format, error) { return readFormat(d.root, d.restore, d.maxLevel) }

// ReadFormat is Dir.Format for a cluster directory that is not open. It changes nothing.
func ReadFormat(root vfs.Dir) (Format, error) { return readFormat(root, false, latestLevel) }

func readFormat(root vfs.Dir, restore bool, highest Level) (Format, error) {
	// A listing refreshes the name, which another machine may have replaced.
	if _, err := root.List(); err != nil {
		return Format{}, fmt.Errorf("list the cluster directory: %w", err)
	}
	content, err := usableIdentity(root, restore)
	return content.format(), cmp.Or(err, content.format().checkSupported(highest))
}

// SetFormat durably replaces the format whose epoch is one below that of next. check must return
// nil only while the caller holds the directory's claim, and FenceFormat must have been called
// under that claim. After an error either format may be stored.
//
// The change is one rename, and a repetition after it fails with ErrFormatChanged. A replaced
// caller cannot rename late: the claim is checked after the temporary file exists, and the next
// holder of the claim removes that file.
func (d *Dir) SetFormat(next Format, check func() error) error {
	if !next.valid() || next.Ceiling > d.maxLevel {
		return fmt.Errorf("set the format level: %+v is not supported", next)
	}
	d.formatMutex.Lock()
	defer d.formatMutex.Unlock()
	if err := d.replaceFormat(next, check); err != nil {
		return fmt.Errorf("set the format level in %s: %w", IdentityName, err)
	}
	return nil
}

func (d *Dir) replaceFormat(next Format, check func() error) error {
	content, err := usableIdentity(d.root, d.restore)
	if err != nil {
		return err
	}
	if content.format().Epoch != next.Epoch-1 {
		return ErrFormatChanged
	}
	content.Format = next
	data, err := content.encode()
	if err != nil {
		return err
	}
	temporary := formatTemporary + rand.Text() + ".tmp"
	if err = writeNew(d.root, temporary, data); err == nil {
		err = check()
	}
	if err == nil {
		err = d.root.Rename(temporary, IdentityName)
	}
	if err != nil {
		_ = d.root.Remove(temporary) // FenceFormat removes it otherwise
		return err
	}
	return d.root.Sync()
}

// FenceFormat makes every unfinished SetFormat of an earlier holder of the claim fail, and what
// they have finished durable. Call it after Claim, before the format is read in order to change it.
func (d *Dir) FenceFormat() error {
	d.formatMutex.Lock()
	defer d.formatMutex.Unlock()
	if err := fenceFormat(d.root); err != nil {
		return fmt.Errorf("fence changes of the format level: %w", err)
	}
	return nil
}

func fenceFormat(root vfs.Dir) error {
	entries, err := root.List()
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name, formatTemporary) {
			continue
		}
		if err := root.Remove(entry.Name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return root.Sync()
}
