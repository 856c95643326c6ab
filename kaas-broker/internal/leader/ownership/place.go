package ownership

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remoteowner"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// place is what the catalog, or the configuration, says of a partition. It hides the difference
// between a partition of a topic (topicPlace) and a slot (slotPlace). A value never changes: an
// entry gets a new one when the catalog does.
type place interface {
	// location is the recorded location of the partition, which may have moved since.
	location() assignment.Location
	// target is the volume that the partition should move to, or empty if it stays.
	target() string
	config() storage.Config
	// volume returns the volume of a location, without waiting for it.
	volume(location assignment.Location) (*storage.Volume, error)
	// open opens the partition's directory on that volume, and may hang.
	open(v *storage.Volume, location assignment.Location) (vfs.Dir, error)
	// replace makes an empty directory in place of a lost one.
	replace(v *storage.Volume, location assignment.Location) (vfs.Dir, error)
	// journal returns the directory that holds the partition's journals, and its path in their
	// entries: storage.TakeOptions.JournalRoot and Path. With an empty path it uses no journal.
	journal(location assignment.Location) (root, path string)
	// left checks whether the partition has left its location: it returns a MovedError if the
	// catalog has a later location by now. The takeover must then stop, even if it has found a
	// directory, because that may hold an empty log. A controller that froze while it created the
	// partition creates the directory again when it wakes up, even after a move has removed the
	// original.
	left(location assignment.Location) error
}

// topicPlace is a partition of a topic, according to one snapshot of the catalog.
type topicPlace struct {
	options *Options
	topic   *catalog.Topic
	index   int32
}

func (m *Manager) placeOf(topic *catalog.Topic, index int32) place {
	return topicPlace{&m.options, topic, index}
}

func labelOf(topic *catalog.Topic, index int32) string {
	return fmt.Sprintf("%s-%d", topic.Name, index)
}

func (p topicPlace) location() assignment.Location { return p.topic.Location(p.index) }

func (p topicPlace) target() string { return p.topic.Targets[p.index] }

func (p topicPlace) config() storage.Config {
	c := p.topic.Effective.Storage()
	if c.Remote.Enabled {
		c.Remote.Description = remoteowner.Describe(p.topic.Overrides, p.topic.Partitions)
	}
	if limit := p.options.MaxSegmentBytes; limit > 0 {
		c.SegmentBytes = min(c.SegmentBytes, limit)
	}
	return c
}

// confirmer returns the topic's storage.TakeOptions.ConfirmConfig.
func (p topicPlace) confirmer() func(context.Context) (storage.Config, error) {
	confirm := p.options.ConfirmConfig
	if confirm == nil {
		return nil
	}
	id := p.topic.ID
	return func(ctx context.Context) (storage.Config, error) { return confirm(ctx, id) }
}

func (p topicPlace) remotePrefix() string {
	return storage.RemotePrefix(p.options.ClusterID, p.topic.Name, p.directories().ID.String(), p.index)
}

func (p topicPlace) volume(location assignment.Location) (*storage.Volume, error) {
	return p.options.Volumes.Volume(location.Volume)
}

func (p topicPlace) open(v *storage.Volume, location assignment.Location) (vfs.Dir, error) {
	return topicdir.OpenPartition(v, p.directories(), p.index, storage.Epoch(location.Copy))
}

func (p topicPlace) replace(v *storage.Volume, location assignment.Location) (vfs.Dir, error) {
	return topicdir.MakeCopy(v, p.directories(), p.index, storage.Epoch(location.Copy))
}

// ensureConfigFile writes the topic's settings to the target volume of a move, unless they are
// there. A rebuild of a lost catalog from the volumes needs that file, and the source volume loses
// its own with the topic's last partition. Errors are ignored, because the controller also writes
// the file after the move.
//
// This write may come after the controller's, and leave older settings in the file. For that case,
// a repair that takes the settings from the file pauses the cleanup of the topic.
func (p topicPlace) ensureConfigFile(v *storage.Volume) {
	if _, err := topicdir.ReadConfig(v, p.directories()); errors.Is(err, fs.ErrNotExist) {
		_ = topicdir.WriteConfig(v, p.directories(), p.topic.Overrides)
	}
}

func (p topicPlace) journal(location assignment.Location) (root, path string) {
	return "", topicdir.PartitionPath(p.directories(), p.index, storage.Epoch(location.Copy))
}

func (p topicPlace) left(location assignment.Location) error {
	topic, known := p.options.Catalog.Snapshot().ByID(p.topic.ID)
	if !known || !topic.HasPartition(p.index) {
		return nil
	}
	if now := topic.Location(p.index); now.Copy > location.Copy {
		return &storage.MovedError{Volume: now.Volume, Epoch: storage.Epoch(now.Copy)}
	}
	return nil
}

func (p topicPlace) directories() topicdir.Topic { return directoriesOf(p.topic) }

func directoriesOf(t *catalog.Topic) topicdir.Topic {
	return topicdir.Topic{Name: t.Name, ID: t.ID, Partitions: t.Partitions}
}

// slotPlace is one slot. Slots never move.
type slotPlace struct {
	options *Options
	slot    int
}

func (p slotPlace) location() assignment.Location {
	if v := p.options.Slots.Volume; v != nil && v != p.options.Volumes.Default() {
		return assignment.Location{Volume: v.ID()}
	}
	return assignment.Location{Volume: assignment.DefaultVolume}
}

func (p slotPlace) target() string { return "" }

func (p slotPlace) config() storage.Config { return p.options.Slots.Config }

func (p slotPlace) volume(assignment.Location) (*storage.Volume, error) {
	return cmp.Or(p.options.Slots.Volume, p.options.Volumes.Default()), nil
}

func (p slotPlace) open(*storage.Volume, assignment.Location) (vfs.Dir, error) {
	return p.options.Slots.Open(p.slot)
}

func (p slotPlace) replace(*storage.Volume, assignment.Location) (vfs.Dir, error) {
	return p.options.Slots.Replace(p.slot)
}

func (p slotPlace) journal(assignment.Location) (root, path string) {
	slots := p.options.Slots
	if slots.Path == nil {
		return slots.JournalRoot, ""
	}
	return slots.JournalRoot, slots.Path(p.slot)
}

func (p slotPlace) left(assignment.Location) error { return nil }
