package metastore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/affinity"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Volumes are those that topics lie on; *volumes.Pool has them.
type Volumes interface {
	// Members are the volumes as they are configured, the default one first.
	Members() []config.Volume
	// Volume returns an open volume without waiting for it. Errors: volumes.ErrUnknown;
	// volumes.ErrOffline, with what is in the way.
	Volume(name string) (*storage.Volume, error)
	// AwaitOpening waits briefly for the volumes that a broker opens after its start. Without it,
	// new partitions would avoid those volumes, or be refused.
	AwaitOpening(context.Context)
}

// member finds a volume by its name.
func (s *Store) member(name string) (config.Volume, bool) {
	for _, m := range s.options.Volumes.Members() {
		if m.Name == name {
			return m, true
		}
	}
	return config.Volume{}, false
}

// isOpen reports whether a volume can be used now.
func (s *Store) isOpen(name string) bool {
	_, err := s.options.Volumes.Volume(name)
	return err == nil
}

// hangInterval is how often a volume that has not answered is looked at.
const hangInterval = time.Second

// onVolume does work on a volume. When the volume hangs, which the pool finds out, or does not
// answer after ctx has ended, onVolume returns an error and the work ends by itself, some time: what
// it writes must not be read then. The default volume is waited for, because nothing goes on
// without it.
func onVolume(ctx context.Context, all Volumes, name string, work func(*storage.Volume) error) error {
	v, err := all.Volume(name)
	if err != nil {
		return err
	}
	if name == assignment.DefaultVolume {
		return work(v)
	}
	call := vfs.BoundedCall{OverdueAfter: hangInterval, Overdue: func() (time.Duration, error) {
		if _, err := all.Volume(name); err != nil {
			return 0, err
		}
		if ctx.Err() != nil {
			return 0, fmt.Errorf("volume %s does not answer: %w", name, context.Cause(ctx))
		}
		return hangInterval, nil
	}}
	// Only Overdue looks at ctx, so work on a healthy volume finishes even if ctx has ended.
	return call.Run(context.WithoutCancel(ctx), func() error { return work(v) })
}

// onEach does work on several volumes side by side, and returns one error for each.
func (s *Store) onEach(ctx context.Context, names []string, work func(name string, v *storage.Volume) error) []error {
	errs := make([]error, len(names))
	inTurns(len(names), func(i int) {
		errs[i] = onVolume(ctx, s.options.Volumes, names[i], func(v *storage.Volume) error { return work(names[i], v) })
	})
	return errs
}

// memberNames are the volumes as they are configured, the default one first.
func (s *Store) memberNames() []string {
	members := s.options.Volumes.Members()
	names := make([]string, len(members))
	for i, m := range members {
		names[i] = m.Name
	}
	return names
}

// Size is how many bytes the directories of a topic have on the volumes that its partitions lie on.
// It asks for each file. The error is volumes.ErrOffline, or what storage said.
func (s *Store) Size(ctx context.Context, t *assignment.Topic) (int64, error) {
	names := volumesOf(t)
	sizes := make([]int64, len(names))
	errs := s.onEach(ctx, names, func(name string, v *storage.Volume) (err error) {
		sizes[slices.Index(names, name)], err = topicdir.Size(ctx, v, dirsOf(t))
		return err
	})
	if err := cmp.Or(errs...); err != nil {
		return 0, err
	}
	var total int64
	for _, size := range sizes {
		total += size
	}
	return total, nil
}

// Outside counts the partitions of a topic that lie on volumes which its configuration does not
// allow: it was changed after they were made, or they were moved.
func (s *Store) Outside(t *assignment.Topic) int {
	return affinity.Outside(t, s.options.Volumes.Members())
}

// volumesOf names the volumes that the partitions of a topic lie on, in order.
func volumesOf(t *assignment.Topic) []string {
	var names []string
	for i := range t.Partitions {
		if name := t.Partitions[i].Location().Volume; len(names) == 0 || names[len(names)-1] != name {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// homesAndTargets adds to volumesOf the volumes that partitions are moving to. A leader records its
// move only afterwards, so a partition may be there already.
func locationsAndTargets(t *assignment.Topic) []string {
	names := volumesOf(t)
	for _, p := range t.Partitions {
		if p.Target != "" && !slices.Contains(names, p.Target) {
			names = append(names, p.Target)
		}
	}
	return names
}
