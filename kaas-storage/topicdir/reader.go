package topicdir

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/google/uuid"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Lookup returns the topics of a name that have a directory on any of the volumes, ordered by id. It
// changes nothing. There are several if a deleted topic of that name is not removed yet.
//
// A volume is a broker's data directory, a further volume of its cluster, or a snapshot's directory
// on one of them. Pass all of them: Topic.Partitions is one more than the highest partition found.
func Lookup(volumes []vfs.FS, name string) ([]Topic, error) {
	if slices.Contains(volumes, nil) {
		return nil, fmt.Errorf("look up topic %s: a volume is nil", name)
	}
	partitions := map[uuid.UUID]int32{}
	for _, volume := range withSnapshots(volumes, name) {
		ids, err := listAt(volume, Escape(name), vfs.Dir.List)
		if err != nil {
			return nil, fmt.Errorf("look up topic %s: %w", name, err)
		}
		for _, entry := range ids {
			id, invalid := uuid.Parse(entry.Name)
			if invalid != nil || id.String() != entry.Name || !entry.IsDir {
				continue
			}
			copies, err := listAt(volume, Topic{Name: name, ID: id}.path(), listCopies)
			if err != nil {
				return nil, fmt.Errorf("look up topic %s: %w", name, err)
			}
			for _, c := range copies {
				partitions[id] = max(partitions[id], c.Partition+1)
			}
		}
	}
	var topics []Topic
	for id, count := range partitions {
		topics = append(topics, Topic{Name: name, ID: id, Partitions: count})
	}
	slices.SortFunc(topics, func(a, b Topic) int { return bytes.Compare(a.ID[:], b.ID[:]) })
	return topics, nil
}

// OpenReader is storage.OpenReader for a partition of a broker's topic. Each call of the reader finds
// the partition's current directory, so it follows a move between the volumes; see Lookup. They must
// stay open while the reader is used.
//
// The error matches fs.ErrNotExist if no volume has the partition.
func OpenReader(volumes []vfs.FS, t Topic, partition int32) (*storage.Reader, error) {
	if slices.Contains(volumes, nil) {
		return nil, fmt.Errorf("read partition %s-%d: a volume is nil", t.Name, partition)
	}
	return storage.OpenReader(&locator{volumes: withSnapshots(volumes, t.Name), topic: t, partition: partition}, PartitionPath(t, partition, 0))
}

// locator is a file system in which every path is the current directory of one partition.
type locator struct {
	volumes   []vfs.FS
	topic     Topic
	partition int32
}

// OpenDir chooses the newest directory that has had a leader, as LastLed does, and otherwise the one
// that the partition was created in.
func (l *locator) OpenDir(path string) (vfs.Dir, error) {
	var current vfs.FS
	newest := Copy{l.partition, storage.NoEpoch}
	for _, volume := range l.volumes {
		copies, err := listAt(volume, l.topic.path(), listCopies)
		if err != nil {
			return nil, err
		}
		c, found, err := lastLed(volume, l.topic, l.partition, copies)
		if err != nil {
			return nil, err
		}
		if !found {
			c = Copy{Partition: l.partition}
		}
		if c.Of > newest.Of && slices.Contains(copies, c) {
			current, newest = volume, c
		}
	}
	if current == nil {
		return nil, fmt.Errorf("none of the %d volumes has %s: %w", len(l.volumes), path, fs.ErrNotExist)
	}
	return current.OpenDir(PartitionPath(l.topic, l.partition, newest.Of))
}

func (*locator) MkdirAll(string) error     { return errors.ErrUnsupported }
func (*locator) Usage() (vfs.Usage, error) { return vfs.Usage{}, errors.ErrUnsupported }
func (*locator) Close() error              { return nil }
