package trust

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/jsonsum"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	keyVersion = 1
	keySize    = 32 // bytes
	keyLimit   = 4 << 10
	keyPattern = "peer.%08x.key"
)

// key is the content of a key file. Epoch is in the file's name.
type key struct {
	Version int    `json:"version"`
	Secret  []byte `json:"secret"`

	epoch storage.Epoch
}

// MakeKey creates a key in the cluster directory unless there is one. Only the controller may call
// it, with the epoch of its claim. After an error it must claim again, because that epoch's file
// name is used up.
//
// Readers skip the file until it is complete, so one that a crash has left is never read. Its name
// has the epoch, so no other process writes it. A replaced controller adds one more key at worst,
// and all keys are trusted.
func MakeKey(root vfs.Dir, epoch storage.Epoch) error {
	keys, err := readKeys(root, nil)
	if err != nil || len(keys) > 0 {
		return err
	}
	made := key{Version: keyVersion, Secret: make([]byte, keySize)}
	_, _ = rand.Read(made.Secret) // never fails
	data, err := json.Marshal(made)
	if err != nil {
		return fmt.Errorf("encode the peer key: %w", err)
	}
	if err := writeNew(root, fmt.Sprintf(keyPattern, epoch), append(jsonsum.Add(data), '\n')); err != nil {
		return fmt.Errorf("write the peer key: %w", err)
	}
	return nil
}

// writeNew makes a file with the permissions that the file system was opened with (vfs.Modes).
func writeNew(root vfs.Dir, name string, data []byte) error {
	file, err := root.Create(name)
	if err != nil {
		return err
	}
	_, err = file.WriteAt(data, 0)
	if err == nil {
		err = file.Sync()
	}
	err = errors.Join(err, file.Close())
	if err != nil {
		return err
	}
	return root.Sync()
}

// readKeys returns the keys in the directory, the oldest first. It does not open files of known
// keys: they never change, and a file server may block the open while it waits for a dead client.
func readKeys(root vfs.Dir, known []key) ([]key, error) {
	entries, err := root.List()
	if err != nil {
		return nil, fmt.Errorf("look for peer keys: %w", err)
	}
	var keys []key
	for _, entry := range entries {
		var epoch storage.Epoch
		if _, err := fmt.Sscanf(entry.Name, keyPattern, &epoch); err != nil || fmt.Sprintf(keyPattern, epoch) != entry.Name {
			continue // not a key file
		}
		if i := slices.IndexFunc(known, func(k key) bool { return k.epoch == epoch }); i >= 0 {
			keys = append(keys, known[i])
			continue
		}
		data, err := vfs.ReadFile(root, entry.Name, keyLimit)
		if errors.Is(err, fs.ErrNotExist) {
			continue // removed since the listing
		} else if err != nil {
			return nil, fmt.Errorf("read a peer key: %w", err)
		}
		if !bytes.HasSuffix(data, []byte("\n")) {
			continue // still being written, or its writer has died
		}
		k, err := parseKey(data)
		if errors.Is(err, ErrKey) {
			return nil, fmt.Errorf("%s: %w; restore it from a backup, or end all brokers and remove every peer.*.key: then a new one is made", entry.Name, err)
		}
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", entry.Name, err)
		}
		k.epoch = epoch
		keys = append(keys, k)
	}
	return keys, nil
}

func sameKey(a, b key) bool { return a.epoch == b.epoch }

func parseKey(data []byte) (key, error) {
	var k key
	if err := cmp.Or(jsonsum.Check(data), json.Unmarshal(data, &k)); err != nil {
		return key{}, fmt.Errorf("%w: %w", ErrKey, err)
	}
	if k.Version > keyVersion {
		return key{}, fmt.Errorf("format version %d, this software knows up to %d: %w", k.Version, keyVersion, storage.ErrFutureVersion)
	}
	if k.Version < 1 || len(k.Secret) != keySize {
		return key{}, fmt.Errorf("%w: version %d, %d bytes", ErrKey, k.Version, len(k.Secret))
	}
	return k, nil
}
