package policy

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/epochfile"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/jsonsum"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	files = epochfile.Kind("users")
	// formatVersion is the version that is written. Versions 1 and 2 only lack group settings and mirrors.
	formatVersion = 3
	// MaxSize bounds an encoded policy, in bytes: about 400,000 rules. Each broker gets all of it in
	// one message when it joins, and has it in memory.
	MaxSize = 64 << 20
)

// ErrTooLarge refuses a change after which the policy would be larger than MaxSize.
var ErrTooLarge = errors.New("users, ACLs, quotas and settings exceed the cluster's size limit: remove some first")

// content is a policy as it is written.
type content struct {
	Format int `json:"version"`
	Policy
}

// Read returns the newest policy in a cluster directory. The error wraps fs.ErrNotExist when there
// is none yet, storage.ErrFutureVersion, or a *storage.CorruptionError.
func Read(dir vfs.Dir) (*Policy, error) { return ReadAtLeast(dir, assignment.Version{}) }

// ReadAtLeast is Read for a caller that knows of a version, as the assignment names it. If that
// version's file is lost and an older one is still there, the error wraps ErrMissing: the older one
// can have users and ACLs that were deleted since.
func ReadAtLeast(dir vfs.Dir, known assignment.Version) (*Policy, error) {
	name, data, err := files.ReadNewest(dir, MaxSize)
	if err != nil {
		return nil, err
	}
	p, err := Decode(data)
	switch {
	case errors.Is(err, storage.ErrFutureVersion):
		return nil, fmt.Errorf("%s/%s: %w", dir.Path(), name, err)
	case err != nil:
		return nil, fmt.Errorf("%w; stop all brokers, overwrite it with users.*.json from a backup, and run kaas repair-volumes; "+
			withoutBackup,
			&storage.CorruptionError{Dir: dir.Path(), File: name, Offset: -1, Cause: err.Error()})
	case name < files.Name(known.Epoch) && p.Generation > 0: // 0: an empty one in place of a lost one
		return nil, fmt.Errorf("%s is outdated, and is used only if it is renamed to %s: %w", name, files.Name(known.Epoch), ErrMissing)
	}
	return p, nil
}

// Encode returns the policy as it is stored and sent to brokers. It fails with ErrTooLarge, or if
// JSON cannot represent a value.
func (p *Policy) Encode() ([]byte, error) { return new(encoder).encode(p) }

func (c *content) checkFormat() error {
	if c.Format > formatVersion {
		return fmt.Errorf("the file of users and ACLs has version %d, this software knows up to %d: %w", c.Format, formatVersion, storage.ErrFutureVersion)
	}
	return nil
}

// Decode reads what Encode has written. The error wraps storage.ErrFutureVersion for the format of
// a newer release.
func Decode(data []byte) (*Policy, error) {
	if err := jsonsum.Check(data); err != nil {
		return nil, fmt.Errorf("decode the file of users and ACLs: %w, which an edit by hand must remove", err)
	}
	var c content
	err := json.Unmarshal(data, &c)
	if err := c.checkFormat(); err != nil { // the rest may be unreadable for that reason
		return nil, err
	}
	if err == nil && c.Format < 1 {
		err = errors.New("it has no version")
	}
	if err != nil {
		return nil, fmt.Errorf("decode the file of users and ACLs: %w", err)
	}
	return &c.Policy, nil
}
