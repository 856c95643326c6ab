package snapshots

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
	damagePrefix   = ".damage."
	maxDamageBytes = 64 << 10
	// maxCompared is at least the size up to which a snapshot copies an active segment.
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

// Report returns the report of a finding. A missing link, or a file that was written for the snapshot,
// says nothing about the partitions that share the snapshot's files.
func (f Finding) Report() (d Damage, shared bool) {
	p := f.Partition
	if p == nil || f.Reason == reasonMissing || !slices.ContainsFunc(p.Files, func(file File) bool { return file.Name == f.File && file.Checksum == nil }) {
		return d, false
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
	if sum, err := checksumOfStart(dir, d.File, p.Files[i].Size); err == nil {
		d.Size, d.Checksum = p.Files[i].Size, sum
	}
	return d
}

// DiffersFrom reports whether a partition's file is known to have other bytes than the damaged one.
func (d Damage) DiffersFrom(partition vfs.Dir) bool {
	if d.Size <= 0 || d.Size > maxCompared {
		return false
	}
	sum, err := checksumOfStart(partition, d.File, d.Size)
	return err == nil && sum != d.Checksum
}

func checksumOfStart(dir vfs.Dir, name string, size int64) (uint32, error) {
	file, err := dir.Open(name)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	data, err := io.ReadAll(io.NewSectionReader(file, 0, size))
	return checksum(data), err
}

// IsIn reports whether the damaged file is one of a snapshot's partition.
func (d Damage) IsIn(p Located) bool {
	return d.TopicID == p.TopicID && d.Partition == p.Index && slices.ContainsFunc(p.Files, func(f File) bool { return f.Name == d.File })
}

// WriteDamage stores a report in the root of the partition's volume.
//
// Atomic? It appears by a rename. Repeatable? Yes. Other writers? The last report counts, and the
// controller checks it against the live partition. Names again? Yes: a late removal loses a report,
// until that file is verified again.
func WriteDamage(root vfs.Dir, d Damage) error {
	data, err := json.Marshal(d)
	if err != nil {
		return err
	}
	all, err := MakePath(root, DirName)
	if err != nil {
		return err
	}
	return errors.Join(vfs.WriteFileAtomic(all, d.name(), append(data, '\n')), all.Close())
}

// ListDamage returns the reports in the root of a volume. It skips files that are not valid reports.
func ListDamage(root vfs.Dir) (reports []Damage, _ error) {
	err := Root{Dir: root}.do(func(all vfs.Dir) error {
		entries, err := all.List()
		for _, entry := range entries {
			if !strings.HasPrefix(entry.Name, damagePrefix) {
				continue
			}
			var d Damage
			data, unread := vfs.ReadFile(all, entry.Name, maxDamageBytes)
			if unread == nil && json.Unmarshal(data, &d) == nil && d.name() == entry.Name {
				reports = append(reports, d)
			}
		}
		return err
	})
	return reports, unlessGone(err)
}

// RemoveDamage removes the report about d's partition, if there is one.
func RemoveDamage(root vfs.Dir, d Damage) error {
	return unlessGone(within(root, DirName, func(all vfs.Dir) error { return all.Remove(d.name()) }))
}
