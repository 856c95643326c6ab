package metastore

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
)

// writeConfigs writes the configuration of each topic into its directories, on each volume that has
// partitions of it, where people and tools find it beside the data. Only a repair reads it. It goes
// from topic to topic slowly, so that it does not delay other disk I/O. The next call
// repeats the writes that have failed, if their volumes are online.
func (s *Store) writeConfigs(ctx context.Context, a *assignment.Assignment) {
	for _, t := range a.Topics() {
		known := s.files[t.ID]
		if t.State != assignment.Live || known.topic == t && !slices.ContainsFunc(known.unwritten, s.isOpen) || ctx.Err() != nil {
			continue
		}
		now := shown{topic: t}
		var failed error
		for _, name := range volumesOf(t) {
			if known.has(t.Config, name) {
				continue
			}
			err := onVolume(ctx, s.options.Volumes, name, func(v *storage.Volume) error { return writeConfig(v, t) })
			if err == nil {
				continue
			}
			now.unwritten = append(now.unwritten, name)
			if !errors.Is(err, volumes.ErrOffline) && !errors.Is(err, volumes.ErrUnknown) {
				failed = errors.Join(failed, err)
			}
		}
		s.files[t.ID] = now
		s.note(ctx, t, "its configuration could not be written beside its data", failed)
	}
	maps.DeleteFunc(s.files, func(id uuid.UUID, _ shown) bool { _, still := a.Topic(id); return !still })
}

// shown is the configuration of a topic that its directories have. The zero value: none is known.
type shown struct {
	topic     *assignment.Topic
	unwritten []string // volumes that were offline, or refused the write
}

func (s shown) has(config map[string]string, volume string) bool {
	return s.topic != nil && maps.Equal(s.topic.Config, config) &&
		slices.Contains(volumesOf(s.topic), volume) && !slices.Contains(s.unwritten, volume)
}

func writeConfig(v *storage.Volume, t *assignment.Topic) error {
	written, err := topicdir.ReadConfig(v, dirsOf(t))
	if err == nil && maps.Equal(written, t.Config) {
		return nil
	}
	return topicdir.WriteConfig(v, dirsOf(t), t.Config)
}
