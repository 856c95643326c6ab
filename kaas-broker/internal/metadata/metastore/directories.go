package metastore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
)

// building describes the last partitions of a topic, whose directories are to be created.
type building struct {
	topicdir.Topic
	volumes   []string // one for each of them
	following bool     // they copy the source of a mirror
	floor     int32    // the topic's own floor of leader epochs
}

// build makes directories on their volumes, above the epochs of deleted topics of the same names.
// There is one result for each topic.
func (s *Store) build(ctx context.Context, all []building) []error {
	if err := s.raiseFloorFor(ctx, all); err != nil {
		return slices.Repeat([]error{err}, len(all))
	}
	floor, err := s.options.Floor.EpochFloor()
	if err != nil {
		return slices.Repeat([]error{fmt.Errorf("read the floor of epochs: %w", err)}, len(all))
	}
	growths, at := map[string][]topicdir.Growth{}, map[string][]int{} // by volume; at: the index in all
	for i, b := range all {
		for n, volume := range b.volumes {
			if last := at[volume]; len(last) == 0 || last[len(last)-1] != i {
				g := topicdir.Growth{Topic: b.Topic, Following: b.following, Floor: storage.Epoch(b.floor)}
				growths[volume], at[volume] = append(growths[volume], g), append(last, i)
			}
			g := &growths[volume][len(growths[volume])-1]
			g.New = append(g.New, b.Partitions-int32(len(b.volumes)-n))
		}
	}
	names := make([]string, 0, len(growths))
	for volume := range growths {
		names = append(names, volume)
	}
	made := make([][]error, len(names))
	asked := s.onEach(ctx, names, func(name string, v *storage.Volume) error {
		made[slices.Index(names, name)] = topicdir.CreateAll(ctx, v, growths[name], floor)
		return nil
	})
	errs := make([]error, len(all))
	for n, volume := range names {
		for j, i := range at[volume] {
			if asked[n] != nil {
				errs[i] = cmp.Or(errs[i], asked[n])
			} else {
				errs[i] = cmp.Or(errs[i], made[n][j])
			}
		}
	}
	return errs
}

// destroy removes the directories of a topic from all volumes, not only from those that its row
// names: a partition that was moved may have left something anywhere. There is one error for each
// of the returned volumes.
func (s *Store) destroy(ctx context.Context, t *assignment.Topic) (names []string, errs []error) {
	names = s.memberNames()
	return names, s.onEach(ctx, names, func(_ string, v *storage.Volume) error {
		return topicdir.Delete(ctx, v, dirsOf(t), s.options.Floor.RaiseEpochFloor)
	})
}

// clearDirectories is destroy for a topic that has just been deleted. It waits for an unusable
// volume only if the topic may have partitions there: forgetRows checks all volumes again.
func (s *Store) clearDirectories(ctx context.Context, t *assignment.Topic) error {
	names, errs := s.destroy(ctx, t)
	used := locationsAndTargets(t)
	var left []string
	var failed error
	for i, err := range errs {
		if errors.Is(err, volumes.ErrOffline) && !slices.Contains(used, names[i]) {
			continue
		}
		if err != nil {
			left, failed = append(left, names[i]), errors.Join(failed, err)
		}
	}
	for _, name := range used {
		if slices.Contains(names, name) {
			continue
		}
		if err := s.missing(name); err != nil {
			left, failed = append(left, name), errors.Join(failed, err)
		}
	}
	s.left.Store(t.ID, left)
	return failed
}

// missing returns an error for partitions on a volume that this broker's configuration lacks,
// because their files would stay there forever. It returns nil for a volume that is lost for good.
func (s *Store) missing(volume string) error {
	if s.options.VolumeKnown == nil {
		return nil
	}
	known, err := s.options.VolumeKnown(volume)
	if err != nil || !known {
		return err
	}
	return fmt.Errorf("%w: %s: add it to --log-dirs, or if it is lost for good, remove %s/%s from the cluster directory",
		volumes.ErrUnknown, volume, clusterdir.VolumesName, volume)
}

// raiseFloorFor raises the floor above the epochs of deleted and soft-deleted topics whose names
// are used again: clients that know no topic ids compare epochs by name.
func (s *Store) raiseFloorFor(ctx context.Context, all []building) error {
	names := make(map[string]bool, len(all))
	for _, b := range all {
		names[b.Name] = true
	}
	for _, t := range s.options.Assignments.Current().NotLive() {
		if t.HoldsName() || !t.Cleared.IsZero() || !names[t.Name] {
			continue
		}
		if _, done := s.floored.Load(t.ID); done {
			continue
		}
		if err := s.raiseFloorAbove(ctx, t); err != nil {
			return fmt.Errorf("raise the floor above the epochs of the deleted topic %s: %w", t.Name, err)
		}
		s.floored.Store(t.ID, true)
	}
	return nil
}

func (s *Store) raiseFloorAbove(ctx context.Context, t *assignment.Topic) error {
	names := s.memberNames()
	for _, name := range volumesOf(t) {
		if !slices.Contains(names, name) { // no longer configured
			names = append(names, name)
		}
	}
	errs := s.onEach(ctx, names, func(name string, v *storage.Volume) error {
		highest, err := topicdir.HighestEpoch(ctx, v, dirsOf(t))
		if err == nil && highest >= 0 {
			err = s.options.Floor.RaiseEpochFloor(topicdir.FloorAfter(highest))
		}
		if err == nil {
			s.guessed.Delete(name)
		}
		return err
	})
	for i, err := range errs {
		if errors.Is(err, volumes.ErrOffline) || errors.Is(err, volumes.ErrUnknown) {
			err = cmp.Or(s.guessFloor(names[i]), s.guessFloorAbove(t))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// unseenEpochs is more than the leaders that a partition has had since it was made. Each epoch is
// one above the last, and the first one above the floor of that time.
const unseenEpochs = 1 << 16

// guessFloor raises the floor above all epochs on a volume that cannot be read, so that names of
// topics there can be used again. Once is enough while it is offline: no topic is made there.
func (s *Store) guessFloor(volume string) error {
	if _, done := s.guessed.Load(volume); done {
		return nil
	}
	floor, err := s.options.Floor.EpochFloor()
	if err == nil {
		err = s.options.Floor.RaiseEpochFloor(min(floor, math.MaxInt32-unseenEpochs) + unseenEpochs)
	}
	if err == nil {
		s.guessed.Store(volume, true)
	}
	return err
}

// guessFloorAbove covers a topic that is far above the cluster's floor, such as a mirrored one.
func (s *Store) guessFloorAbove(t *assignment.Topic) error {
	known := t.EpochFloor
	for _, p := range t.Partitions {
		known = max(known, p.Epoch)
	}
	return s.options.Floor.RaiseEpochFloor(storage.Epoch(min(known, math.MaxInt32-unseenEpochs) + unseenEpochs))
}

func dirsOf(t *assignment.Topic) topicdir.Topic {
	return topicdir.Topic{Name: t.Name, ID: t.ID, Partitions: int32(len(t.Partitions))}
}
