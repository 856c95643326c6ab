package topicdir

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Growth names a topic, and the partitions to create for it.
type Growth struct {
	Topic
	New []int32
	// Following makes the new partitions mirrors; see storage.InitFollowingPartition.
	Following bool
	// Floor is an epoch floor for these partitions alone. The higher of it and CreateAll's counts.
	Floor storage.Epoch
}

// From returns the Growth that creates a topic's partitions from this number on.
func From(t Topic, partition int32) Growth {
	g := Growth{Topic: t}
	for ; partition < t.Partitions; partition++ {
		g.New = append(g.New, partition)
	}
	return g
}

// Create creates the directories of the partitions numbered from and above, with any missing
// parents, and first manifests that carry the epoch floor. When it returns nil everything is
// durable, and the caller may record the number of partitions.
//
// Existing directories are kept, so an interrupted call can be repeated. Two callers at once do no
// harm: a first manifest describes an empty log, and its epoch is below every leader's.
func Create(ctx context.Context, v *storage.Volume, t Topic, from int32, floor storage.Epoch) error {
	return CreateAll(ctx, v, []Growth{From(t, from)}, floor)[0]
}

// CreateAll is Create for many topics and selected partitions, since a topic may span several
// volumes. It creates the directories concurrently, and siblings share one sync of their parent.
// There is one result for each topic, and one failure does not stop the others. It is vfs.ErrName
// if the volume ignores case, and has the name in another spelling.
func CreateAll(ctx context.Context, v *storage.Volume, all []Growth, floor storage.Epoch) []error {
	if err := context.Cause(ctx); err != nil {
		return slices.Repeat([]error{fmt.Errorf("create topics: %w", err)}, len(all))
	}
	errs := make([]error, len(all))
	// The names first, with one sync for all; makeTopic then finds them durable and syncs only
	// below.
	names := make([]string, 0, len(all))
	for i := range all {
		errs[i] = admit(v, all[i])
		if errs[i] == nil {
			names = append(names, all[i].parent())
		}
	}
	refused, err := makeNames(v.FS(), names)
	if err != nil {
		return slices.Repeat([]error{fmt.Errorf("create topics: %w", err)}, len(all))
	}
	c := creator{floor: floor, writers: make(chan struct{}, parallel)}
	sideBySide(len(all), func(i int) {
		errs[i] = cmp.Or(errs[i], refused[all[i].parent()])
		if errs[i] == nil {
			errs[i] = c.create(ctx, v.FS(), all[i])
		}
		if errs[i] != nil {
			errs[i] = fmt.Errorf("create directories of topic %s: %w", all[i].Name, errs[i])
		}
	})
	return errs
}

// admit refuses partitions that would use up the space that takeovers need. A call that is repeated
// after all directories were made needs none.
func admit(v *storage.Volume, g Growth) error {
	err := v.AdmitPartitions(len(g.New))
	if errors.Is(err, storage.ErrStorageFull) {
		if last, missing := v.OpenDir(PartitionPath(g.Topic, g.New[len(g.New)-1], 0)); missing == nil {
			return last.Close()
		}
	}
	return err
}

// parallel is how many directories are worked on at a time. Syncs wait for the disk or for the file
// server, which take many together.
const parallel = 32

// sideBySide calls do for 0 to n-1, up to parallel of them at a time.
func sideBySide(n int, do func(i int)) {
	var group errgroup.Group
	group.SetLimit(parallel)
	for i := range n {
		group.Go(func() error {
			do(i)
			return nil
		})
	}
	_ = group.Wait()
}

func makeNames(files vfs.FS, names []string) (refused map[string]error, _ error) {
	root, err := files.OpenDir(".")
	if err != nil {
		return nil, err
	}
	defer func() { _ = root.Close() }()
	refused = map[string]error{}
	for _, name := range names {
		if err := root.Mkdir(name); errors.Is(err, vfs.ErrName) {
			refused[name] = err
		} else if err != nil && !errors.Is(err, fs.ErrExist) {
			return nil, err
		}
	}
	return refused, root.Sync()
}

func makeName(files vfs.FS, name string) error {
	refused, err := makeNames(files, []string{name})
	return cmp.Or(err, refused[name])
}

// creator makes the partitions of one call of CreateAll.
type creator struct {
	floor   storage.Epoch
	writers chan struct{} // holds a token for each first manifest that is being written
}

// create tries again only if the topic's directory vanishes while names are made in it. A partition
// that vanishes under its manifest is being deleted.
func (c creator) create(ctx context.Context, files vfs.FS, g Growth) error {
	var manifests error
	dir, err := makeTopic(files, g.Topic, func(dir vfs.Dir) (names error) {
		names, manifests = c.fill(ctx, dir, g)
		return names
	})
	if err != nil {
		return err
	}
	return cmp.Or(manifests, dir.Close())
}

// fill makes partitions in a topic's directory. The kernel makes the names of one directory one at
// a time, each with a round trip to a file server, so the manifests are written meanwhile. A crash
// before the sync may take a name away with its manifest; no partition is in use by then.
func (c creator) fill(ctx context.Context, topic vfs.Dir, g Growth) (names, manifests error) {
	failed := make([]error, len(g.New))
	var writing sync.WaitGroup
	var err error
	for i, partition := range g.New {
		name := partitionName(partition)
		err = ctx.Err()
		if err == nil {
			err = topic.Mkdir(name)
		}
		prepare := manifest.InitEmpty
		if errors.Is(err, fs.ErrExist) {
			prepare = storage.InitPartition
			err = nil
		}
		if err != nil {
			break
		}
		if g.Following {
			prepare = storage.InitFollowingPartition
		}
		c.writers <- struct{}{}
		writing.Go(func() {
			defer func() { <-c.writers }()
			failed[i] = inDirectory(topic, name, func(dir vfs.Dir) error { return prepare(dir, max(c.floor, g.Floor)) })
		})
	}
	if err == nil {
		err = topic.Sync()
	}
	writing.Wait()
	return err, cmp.Or(failed...)
}

// makeAttempts is how often the directory of a topic is made anew when it has vanished. The
// deletion of another topic of that name removes the directory that both are in when nothing is
// left there, and the last partition that leaves a volume removes that of the topic.
const makeAttempts = 10

// makeTopic makes the directory of the topic's id, and has it filled. That of its name is durable
// already, unless it has vanished meanwhile.
func makeTopic(files vfs.FS, t Topic, fill func(vfs.Dir) error) (vfs.Dir, error) {
	for attempt := 1; ; attempt++ {
		dir, err := makeID(files, t)
		if err == nil {
			err = fill(dir)
			if err == nil {
				return dir, nil
			}
			_ = dir.Close()
		}
		if !vfs.IsGone(err) || attempt == makeAttempts {
			return nil, err
		}
		if err := makeName(files, t.parent()); err != nil {
			return nil, err
		}
	}
}

func makeID(files vfs.FS, t Topic) (vfs.Dir, error) {
	named, err := files.OpenDir(t.parent())
	if err != nil {
		return nil, err
	}
	defer func() { _ = named.Close() }()
	if err := named.Mkdir(t.ID.String()); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	if err := named.Sync(); err != nil {
		return nil, err
	}
	return named.OpenDir(t.ID.String())
}

func inDirectory(parent vfs.Dir, name string, do func(vfs.Dir) error) error {
	dir, err := parent.OpenDir(name)
	if err != nil {
		return err
	}
	return errors.Join(do(dir), dir.Close())
}
