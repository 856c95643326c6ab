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
	for _, t := range s.files.due(a, s.isOpen) {
		if ctx.Err() != nil {
			return // Run ends
		}
		known, now := s.files.shown[t.ID], shown{topic: t}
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
			s.files.incomplete[t.ID] = true
			if !errors.Is(err, volumes.ErrOffline) && !errors.Is(err, volumes.ErrUnknown) {
				failed = errors.Join(failed, err)
			}
		}
		s.files.shown[t.ID] = now
		s.note(ctx, t, "its configuration could not be written beside its data", failed)
	}
}

// configFiles tracks which configurations the directories of the topics have.
type configFiles struct {
	seen       *assignment.Assignment // in the last call of due
	shown      map[uuid.UUID]shown
	incomplete map[uuid.UUID]bool // the topics that have unwritten volumes
}

func newConfigFiles() configFiles {
	return configFiles{seen: assignment.Empty(), shown: map[uuid.UUID]shown{}, incomplete: map[uuid.UUID]bool{}}
}

// due returns the live topics that have changed since the last call, or whose failed writes can be
// repeated.
func (f *configFiles) due(a *assignment.Assignment, isOpen func(volume string) bool) (topics []*assignment.Topic) {
	for before, after := range a.Changes(f.seen) {
		if before != nil {
			delete(f.incomplete, before.ID)
		}
		if after == nil {
			delete(f.shown, before.ID)
		} else if after.State == assignment.Live {
			topics = append(topics, after)
		}
	}
	f.seen = a
	for id := range f.incomplete {
		if known := f.shown[id]; slices.ContainsFunc(known.unwritten, isOpen) {
			delete(f.incomplete, id)
			topics = append(topics, known.topic)
		}
	}
	return topics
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
