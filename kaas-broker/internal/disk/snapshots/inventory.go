package snapshots

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/jsonsum"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	version = 1

	maxInventoryBytes   = 64 << 20
	maxChecksummedBytes = 1 << 30
)

// Inventory describes a whole snapshot. Each volume has a copy.
type Inventory struct {
	Name      string `json:"name"`
	ID        string `json:"id"`
	ClusterID string `json:"clusterId"`
	// Created is the instant that the snapshot shows.
	Created time.Time `json:"created"`
	Expires time.Time `json:"expires"`

	// These totals are only for display.
	Topics     int   `json:"topics"`
	Partitions int   `json:"partitions"`
	Bytes      int64 `json:"bytes"`

	// Volumes begins with the volume that holds the cluster directory.
	Volumes []Volume `json:"volumes"`
	// ClusterFiles are named by their paths below ClusterPath. A final slash marks a directory.
	ClusterFiles []File `json:"clusterFiles"`
	// Missing names the partitions that were offline, in a snapshot that was allowed to lack them.
	Missing []string `json:"missing,omitempty"`
	// RemoteTopics have records that are only in remote storage, and RemoteDeleteDelayMs is the value
	// of kaas.remote.delete.delay.ms. Earlier releases write and read neither.
	RemoteTopics        []string `json:"remoteTopics,omitempty"`
	RemoteDeleteDelayMs int64    `json:"remoteDeleteDelayMs,omitempty"`
	// Import marks a snapshot without partitions, which holds a part of a backup. Earlier releases
	// ignore it.
	Import bool `json:"import,omitempty"`
	// Replaces means that another snapshot had the name at the publication. Earlier releases ignore it.
	Replaces bool `json:"replaces,omitempty"`
	// Volume names the volume of this copy.
	Volume string `json:"volume"`
}

// Label names the snapshot in a message, and tells it from an earlier one of the same name.
func (i Inventory) Label() string {
	return fmt.Sprintf("snapshot %s of %s", i.Name, i.Created.UTC().Format(time.RFC3339))
}

// Volume lists the files in which brokers have described their partitions on one volume.
type Volume struct {
	Name  string `json:"name"`
	Parts []File `json:"parts,omitempty"`
}

// Partition lists the files that one leadership has linked.
type Partition struct {
	Topic   string        `json:"topic"`
	TopicID uuid.UUID     `json:"topicId"` // uuid.Nil for a coordinator partition
	Index   int32         `json:"partition"`
	Epoch   storage.Epoch `json:"epoch"`
	Files   []File        `json:"files"`
}

// File describes one file of a snapshot.
type File struct {
	Name string `json:"name"`
	Size int64  `json:"size"`
	// MayBeLonger means that bytes after Size do not count, and that a leader may still cut them off.
	MayBeLonger bool `json:"mayBeLonger,omitempty"`
	// Checksum is the CRC-32C of the file. Segments and indexes have none: making a snapshot does
	// not read them, and each batch has its own.
	Checksum *uint32 `json:"checksum,omitempty"`
}

// IsDir reports whether an entry of Inventory.ClusterFiles is a directory.
func (f File) IsDir() bool { return strings.HasSuffix(f.Name, "/") }

func describe(name string, data []byte) File {
	return File{Name: name, Size: int64(len(data)), Checksum: new(checksum(data))}
}

func checksum(data []byte) uint32 { return crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)) }

type storedInventory struct {
	Version int `json:"version"`
	Inventory
}

type storedPart struct {
	Version    int         `json:"version"`
	Partitions []Partition `json:"partitions"`
}

// ReadInventory reads the inventory in a snapshot's directory. The error wraps fs.ErrNotExist if
// there is none, and storage.ErrFutureVersion if a later release has written it.
func ReadInventory(dir vfs.Dir) (Inventory, error) {
	data, err := vfs.ReadFile(dir, inventoryName, maxInventoryBytes)
	if err != nil {
		return Inventory{}, err
	}
	return parseInventory(data)
}

func parseInventory(data []byte) (Inventory, error) {
	var stored storedInventory
	err := decode(data, &stored)
	if err == nil {
		err = stored.validate()
	}
	if err != nil {
		return Inventory{}, fmt.Errorf("%s %w", inventoryName, err)
	}
	return stored.Inventory, nil
}

func encode(stored any) ([]byte, error) {
	data, err := json.Marshal(stored)
	if err != nil {
		return nil, err
	}
	return append(jsonsum.Add(data), '\n'), nil
}

// decode reads the version alone first, because a later version may change any other field.
func decode(data []byte, stored any) error {
	var head struct{ Version int }
	err := json.Unmarshal(data, &head)
	switch {
	case err == nil && head.Version > version:
		return fmt.Errorf("has version %d, and this release reads up to %d: %w", head.Version, version, storage.ErrFutureVersion)
	case err == nil && head.Version < 1:
		err = errors.New("it has no version")
	}
	if err = cmp.Or(err, jsonsum.Check(data), json.Unmarshal(data, stored)); err != nil {
		return fmt.Errorf("is damaged: %w", err)
	}
	return nil
}

// validate refuses what would make a reader leave the snapshot's directory, or miss a part of it.
func (i Inventory) validate() error {
	if err := CheckName(i.Name); err != nil {
		return fmt.Errorf("has an %w", err)
	}
	if !namePattern().MatchString(i.ID) || i.ClusterID == "" {
		return errors.New("has no valid id or cluster id")
	}
	volumes := make(map[string]bool)
	for _, v := range i.Volumes {
		if volumes[v.Name] {
			return fmt.Errorf("lists the volume %q twice", v.Name)
		}
		volumes[v.Name] = true
		if err := validateFiles(v.Parts, false); err != nil {
			return err
		}
	}
	if !volumes[i.Volume] {
		return fmt.Errorf("does not list its own volume %q", i.Volume)
	}
	return validateFiles(i.ClusterFiles, true)
}

func (p Partition) validate() error {
	if p.Index < 0 || p.Epoch < 0 || p.IsCoordinator() && p.Topic != CoordinatorTopic || len(p.Files) == 0 {
		return fmt.Errorf("has an invalid entry for partition %.300q", p)
	}
	return validateFiles(p.Files, false)
}

func validateFiles(files []File, nested bool) error {
	names := make([]string, len(files))
	for i, f := range files {
		if names[i] = f.Name; nested {
			names[i] = strings.TrimSuffix(f.Name, "/")
		}
		if !isInside(names[i]) || !nested && strings.Contains(f.Name, "/") {
			return fmt.Errorf("names the file %.300q, which is not in its directory", f.Name)
		}
		if f.Size < 0 {
			return fmt.Errorf("gives the file %.300q a negative size", f.Name)
		}
	}
	if slices.Sort(names); len(slices.Compact(names)) < len(files) {
		return errors.New("names a file twice")
	}
	return nil
}

func isInside(path string) bool {
	return path != "." && fs.ValidPath(path) && !strings.ContainsAny(path, "\\\x00")
}
