package topicdir

import (
	"fmt"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Partitions returns one more than the highest partition number that has a directory on the volume,
// or 0 if there is none. Lower ones may be missing or unfinished, so the caller must record the
// topic's real number of partitions.
func Partitions(v *storage.Volume, t Topic) (int32, error) {
	dir, err := v.OpenDir(t.path())
	if vfs.IsGone(err) {
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("count partitions of topic %s: %w", t.Name, err)
	}
	defer func() { _ = dir.Close() }()
	copies, err := listCopies(dir)
	if err != nil {
		return 0, fmt.Errorf("count partitions of topic %s: %w", t.Name, err)
	}
	var count int32
	for _, c := range copies {
		count = max(count, c.Partition+1)
	}
	return count, nil
}
