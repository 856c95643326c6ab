package volume

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"syscall"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const identityName = ".kaas-volume.json"

// maxIdentityBytes bounds a read of the identity file.
const maxIdentityBytes = 1 << 16

// identityVersion is the version of the identity files that are written. Version 1 has the same
// fields; see Volume.UpgradeIdentity.
const identityVersion = 2

// These bound the retries of readIdentity. The waits for a file that seems damaged add up to about
// three seconds.
const (
	damagedIdentityRetries = 6
	staleIdentityRetries   = 3
	minIdentityBackoff     = 50 * time.Millisecond
	maxIdentityBackoff     = 2 * time.Second
)

// identity is the content of a volume's identity file. It lets a wrong mount be noticed before
// anything is written to it.
type identity struct {
	Version   int    `json:"version"`
	ClusterID string `json:"clusterId"`
	VolumeID  string `json:"volumeId"`
}

// CheckIdentity requires a matching identity file, and changes nothing.
func CheckIdentity(filesystem vfs.FS, o Options) error {
	root, err := filesystem.OpenDir(".")
	if err != nil {
		return &logdir.StorageError{Op: "open volume", Path: ".", Err: err}
	}
	defer root.Close()
	// With Known, a missing file is an error, and not the sign of a new volume.
	o.Known = true
	_, err = compareIdentity(root, o)
	return err
}

// HasIdentity reports whether any cluster has used filesystem as a volume. It changes nothing.
func HasIdentity(filesystem vfs.FS) (bool, error) {
	root, err := filesystem.OpenDir(".")
	if err != nil {
		return false, &logdir.StorageError{Op: "open volume", Path: ".", Err: err}
	}
	_, err = root.Stat(identityName)
	identified := err == nil
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	if err := errors.Join(err, root.Close()); err != nil {
		return false, &logdir.StorageError{Op: "look for the volume's identity file", Path: ".", Err: err}
	}
	return identified, nil
}

// compareIdentity returns an error if the identity file names another cluster or volume, or if it
// is missing although o.Known requires it. identified reports that a matching file exists.
func compareIdentity(root vfs.Dir, o Options) (identified bool, err error) {
	s, err := readIdentity(root)
	switch {
	case errors.Is(err, fs.ErrNotExist) && o.Known:
		return false, fmt.Errorf("%s: %w", root.Path(), logdir.ErrNoIdentity)
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case err != nil:
		return false, err
	case s.ClusterID != o.ClusterID || s.VolumeID != o.ID:
		return false, fmt.Errorf("%s/%s names cluster %s and volume %s, expected %s and %s: %w",
			root.Path(), identityName, s.ClusterID, s.VolumeID, o.ClusterID, o.ID, logdir.ErrForeignVolume)
	}
	return true, nil
}

// readIdentity reads the identity file. It retries, because another machine may have just replaced
// the file. An NFS client then reports a stale handle, and a GlusterFS client can read the file as
// empty for a while.
func readIdentity(root vfs.Dir) (identity, error) {
	for attempt := 0; ; attempt++ {
		s, err := readIdentityOnce(root)
		var damage *logdir.CorruptionError
		switch {
		case errors.As(err, &damage) && attempt < damagedIdentityRetries:
			time.Sleep(retry.Delay(minIdentityBackoff, maxIdentityBackoff, attempt+1))
		case errors.Is(err, syscall.ESTALE) && attempt < staleIdentityRetries:
		default:
			return s, err
		}
		_, _ = root.List() // refreshes the client's cached name
	}
}

func readIdentityOnce(root vfs.Dir) (identity, error) {
	data, err := vfs.ReadFile(root, identityName, maxIdentityBytes)
	if err != nil {
		return identity{}, &logdir.StorageError{Op: "read the volume's identity file", Path: root.Path(), Err: err}
	}
	var s identity
	if err := json.Unmarshal(data, &s); err != nil {
		return identity{}, &logdir.CorruptionError{Dir: root.Path(), File: identityName, Offset: -1, Cause: err.Error()}
	}
	if s.Version > identityVersion {
		return identity{}, fmt.Errorf("%s/%s has version %d, this software knows up to %d: %w", root.Path(), identityName, s.Version, identityVersion, logdir.ErrFutureVersion)
	}
	return s, nil
}

// write creates or replaces the identity file. Two brokers that open a new volume may both do that,
// because the rename is atomic and both write the same cluster id.
func (s identity) write(root vfs.Dir) error {
	data, err := json.Marshal(s)
	if err != nil {
		return fmt.Errorf("encode the volume's identity file: %w", err)
	}
	if err := vfs.WriteFileAtomic(root, identityName, data); err != nil {
		return &logdir.StorageError{Op: "write the volume's identity file", Path: root.Path(), Err: err}
	}
	return nil
}

// UpgradeIdentity rewrites an identity file of version 1, and precedes the creation of a journal. The
// releases that read only that version would take a partition over without replaying its journal.
//
// The file is replaced by a rename. All callers write the same content, so they need no fence.
func (v *Volume) UpgradeIdentity() error {
	root, err := v.OpenDir(".")
	if err != nil {
		return &logdir.StorageError{Op: "open volume", Path: ".", Err: err}
	}
	defer root.Close()
	s, err := readIdentity(root)
	if err != nil || s.Version == identityVersion {
		return err
	}
	s.Version = identityVersion
	return s.write(root)
}
