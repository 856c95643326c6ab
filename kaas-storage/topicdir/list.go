package topicdir

import (
	"github.com/google/uuid"

	storage "github.com/kaas-rs/kaas/kaas-storage"
)

// List returns the topics that have a directory on a volume, without their numbers of partitions.
func List(v *storage.Volume) ([]Topic, error) {
	names, err := directories(v, ".")
	if err != nil {
		return nil, err
	}
	var topics []Topic
	for _, escaped := range names {
		name, isTopic := Unescape(escaped)
		if !isTopic {
			continue
		}
		ids, err := directories(v, escaped)
		if err != nil {
			return nil, err
		}
		for _, text := range ids {
			if id, err := uuid.Parse(text); err == nil && id.String() == text {
				topics = append(topics, Topic{Name: name, ID: id})
			}
		}
	}
	return topics, nil
}
