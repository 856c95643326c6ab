package snapshots

// A snapshot shares its segments with the live partition, through hard links. Damage that a
// verification finds in a snapshot may therefore be damage of the live partition too. The
// verification leaves a report on the partition's volume (WriteDamage), where the active controller
// finds it (ListDamage). A small file may be a copy and not a link, so its report has a checksum,
// which shows whether the live file has the same bytes (Damage.DiffersFrom).

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// damagePrefix begins the file name of a report.
	damagePrefix = ".damage."
	// maxDamageBytes limits how large a report ListDamage reads.
	maxDamageBytes = 64 << 10
	// maxCompared is the largest file whose report gets a checksum. It is at least the size up to
	// which a snapshot copies an active segment.
	maxCompared = 1 << 20
)

// Damage reports a damaged file of a snapshot to the active controller, because that file may also be
// the live partition's. A partition has at most one report, which outlasts the snapshot.
type Damage struct {
	Topic     string    `json:"topic"`
	TopicID   uuid.UUID `json:"topicId"` // uuid.Nil for a coordinator partition
	Partition int32     `json:"partition"`
	File      string    `json:"file"` // in the partition's directory
	Reason    string    `json:"reason"`
	// Checksum is that of the first Size bytes of a small file, which may be a copy and not a link.
	Size     int64  `json:"size,omitempty"`
	Checksum uint32 `json:"checksum,omitempty"`
}

func (d Damage) name() string {
	return fmt.Sprintf("%s%s.%d.json", damagePrefix, d.TopicID, d.Partition)
}

// Report returns the report of a finding, if the file may be shared with a live partition. A
// missing link, or a file that was written for the snapshot, says nothing about the live partition.
func (f Finding) Report() (d Damage, shared bool) {
	p := f.Partition
	if p == nil || f.Reason == reasonMissing {
		return Damage{}, false
	}
	// Only segments and indexes have no checksum in the inventory.
	isSegmentOrIndex := func(file File) bool { return file.Name == f.File && file.Checksum == nil }
	if !slices.ContainsFunc(p.Files, isSegmentOrIndex) {
		return Damage{}, false
	}
	return Damage{Topic: p.Topic, TopicID: p.TopicID, Partition: p.Index, File: f.File, Reason: f.Reason}, true
}

// withChecksum adds the checksum of a small file, if it can be read.
func (s *Snapshot) withChecksum(d Damage, p Located) Damage {
	i := slices.IndexFunc(p.Files, func(f File) bool { return f.Name == d.File && f.Size <= maxCompared })
	if i < 0 {
		return d
	}
	dir, err := s.OpenPartition(p)
	if err != nil {
		return d
	}
	defer dir.Close()
	size := p.Files[i].Size
	sum, err := checksumOfStart(dir, d.File, size)
	if err != nil {
		return d
	}
	d.Size = size
	d.Checksum = sum
	return d
}

// DiffersFrom reports whether a partition's file is known to have other bytes than the damaged one.
// It is false if the report has no checksum, or the file cannot be read.
func (d Damage) DiffersFrom(partition vfs.Dir) bool {
	if d.Size <= 0 || d.Size > maxCompared {
		return false
	}
	sum, err := checksumOfStart(partition, d.File, d.Size)
	return err == nil && sum != d.Checksum
}

// checksumOfStart covers only the first size bytes, because the live file may have grown.
func checksumOfStart(dir vfs.Dir, name string, size int64) (uint32, error) {
	file, err := dir.Open(name)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	data, err := io.ReadAll(io.NewSectionReader(file, 0, size))
	return checksum(data), err
}

// IsIn reports whether a snapshot's partition contains the damaged file.
func (d Damage) IsIn(p Located) bool {
	samePartition := d.TopicID == p.TopicID && d.Partition == p.Index
	return samePartition && slices.ContainsFunc(p.Files, func(f File) bool { return f.Name == d.File })
}

// WriteDamage stores a report in the root of the partition's volume.
//
// The file appears by a rename, and replaces the partition's earlier report. The controller checks
// it against the live partition. A late removal can lose a report, until that file is verified
// again.
func WriteDamage(root vfs.Dir, d Damage) error {
	data, err := json.Marshal(d)
	if err != nil {
		return err
	}
	snapshotsDir, err := MakePath(root, DirName)
	if err != nil {
		return err
	}
	err = vfs.WriteFileAtomic(snapshotsDir, d.name(), append(data, '\n'))
	return errors.Join(err, snapshotsDir.Close())
}

// ListDamage returns the reports in the root of a volume. It skips files that are not valid reports.
func ListDamage(root vfs.Dir) (reports []Damage, _ error) {
	err := Root{Dir: root}.do(func(snapshotsDir vfs.Dir) error {
		entries, err := snapshotsDir.List()
		for _, entry := range entries {
			if !strings.HasPrefix(entry.Name, damagePrefix) {
				continue
			}
			if d, valid := readDamage(snapshotsDir, entry.Name); valid {
				reports = append(reports, d)
			}
		}
		return err
	})
	return reports, unlessGone(err)
}

// readDamage accepts a report only under its own name, because RemoveDamage could remove no other.
func readDamage(dir vfs.Dir, name string) (d Damage, valid bool) {
	data, err := vfs.ReadFile(dir, name, maxDamageBytes)
	if err != nil {
		return Damage{}, false
	}
	if err := json.Unmarshal(data, &d); err != nil {
		return Damage{}, false
	}
	return d, d.name() == name
}

// RemoveDamage removes the report about d's partition, if there is one.
func RemoveDamage(root vfs.Dir, d Damage) error {
	return unlessGone(within(root, DirName, func(snapshotsDir vfs.Dir) error { return snapshotsDir.Remove(d.name()) }))
}
