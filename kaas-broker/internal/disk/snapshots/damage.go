package snapshots

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	damagePrefix   = ".damage."
	maxDamageBytes = 64 << 10
)

// Damage reports a damaged file of a snapshot to the active controller, because that file is also the
// live partition's. A partition has at most one report, which outlasts the snapshot.
type Damage struct {
	Topic     string    `json:"topic"`
	TopicID   uuid.UUID `json:"topicId"` // uuid.Nil for a coordinator partition
	Partition int32     `json:"partition"`
	File      string    `json:"file"` // in the partition's directory
	Reason    string    `json:"reason"`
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
	return Damage{p.Topic, p.TopicID, p.Index, f.File, f.Reason}, true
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
