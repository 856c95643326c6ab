package topicrestore

import (
	"fmt"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// TopicNames lists the topics that a backup can restore.
func TopicNames(backup Backup) ([]string, error) {
	stored, err := backup.Index().Assignment()
	if err != nil {
		return nil, fmt.Errorf("read the backup's topics: %w", err)
	}
	return liveNames(stored), nil
}

func liveNames(stored *assignment.Assignment) (names []string) {
	for _, t := range stored.Topics() {
		if t.State == assignment.Live {
			names = append(names, t.Name)
		}
	}
	return names
}
