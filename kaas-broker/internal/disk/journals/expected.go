package journals

import (
	"path"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
)

// IsExpected reports whether the directory of a partition should exist on a volume. It is false only if
// the assignment shows that the topic was deleted, or that the partition has another directory.
func IsExpected(a *assignment.Assignment, volume, partition string) bool {
	id, err := uuid.Parse(path.Base(path.Dir(partition)))
	if err != nil || a == nil {
		return true // a coordinator partition is never removed
	}
	row, found := a.Topic(id)
	if !found || row.State == assignment.Deleting {
		return false
	}
	topic := topicdir.Topic{Name: row.Name, ID: row.ID}
	for i, p := range row.Partitions {
		if location := p.Location(); location.Volume == volume && topicdir.PartitionPath(topic, int32(i), storage.Epoch(location.Copy)) == partition {
			return true
		}
	}
	return false
}
