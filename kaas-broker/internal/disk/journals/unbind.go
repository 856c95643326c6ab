package journals

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/latemarkers"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// parallelUnbinds is how many partitions are examined at a time.
const parallelUnbinds = 16

// Unbinder takes over partitions that have no leader, and leaves them unbound.
type Unbinder struct {
	Store *Store
	// Current returns the newest assignment, and Check fails once this controller is replaced.
	Current func() *assignment.Assignment
	Check   func() error
	// MinEpoch is the lowest leader epoch of a takeover.
	MinEpoch storage.Epoch
}

// partition is a partition of a topic, as one assignment shows it.
type partition struct {
	key   assignment.Key
	topic *assignment.Topic
	row   assignment.Partition
	use   func(context.Context, *storage.Partition) error // nil except in Borrow
}

func (p partition) String() string {
	return fmt.Sprintf("%s-%d", p.topic.Name, p.key.Partition)
}

// SoftDeleted unbinds the partitions of soft-deleted topics that a dead leader has left bound. They
// would keep its journal from being removed for as long as the topic is soft-deleted.
func (u *Unbinder) SoftDeleted(ctx context.Context) error {
	return u.each(ctx, partitionsIn(u.Current(), assignment.SoftDeleted), func(_ partition, dir vfs.Dir) (bool, error) {
		journal, err := logtool.BoundJournal(dir)
		return journal != "", err
	})
}

func partitionsIn(a *assignment.Assignment, state assignment.TopicState) []partition {
	var all []partition
	for _, t := range a.Topics() {
		if t.State != state {
			continue
		}
		for i, row := range t.Partitions {
			all = append(all, partition{key: assignment.Key{Topic: t.ID, Partition: int32(i)}, topic: t, row: row})
		}
	}
	return all
}

// takeoverTest reports whether the partition in dir has to be taken over.
type takeoverTest func(p partition, dir vfs.Dir) (bool, error)

// each returns one of the failures.
func (u *Unbinder) each(ctx context.Context, all []partition, needsTakeover takeoverTest) error {
	errs := make([]error, len(all))
	var running errgroup.Group
	running.SetLimit(parallelUnbinds)
	began := time.Now()
	for i, p := range all {
		running.Go(func() error {
			errs[i] = ctx.Err()
			if errs[i] == nil {
				errs[i] = bounded(ctx, func(ctx context.Context) error { return u.unbind(ctx, p, began, needsTakeover) })
			}
			return nil
		})
	}
	_ = running.Wait()
	for i, err := range errs {
		if err != nil {
			return fmt.Errorf("partition %s: %w", all[i], err)
		}
	}
	return nil
}

// unbind follows the partition to its present directory: a move may not be recorded yet.
func (u *Unbinder) unbind(ctx context.Context, p partition, began time.Time, needsTakeover takeoverTest) error {
	for at := p.row.Location(); ; {
		err := u.unbindIn(ctx, p, at, began, needsTakeover)
		moved, hasMoved := errors.AsType[*storage.MovedError](err)
		if !hasMoved || int32(moved.Epoch) <= at.Copy {
			return err
		}
		at = assignment.Location{Volume: moved.Volume, Copy: int32(moved.Epoch)}
	}
}

func (u *Unbinder) unbindIn(ctx context.Context, p partition, at assignment.Location, began time.Time, needsTakeover takeoverTest) error {
	o, err := u.takeOptions(p, at)
	if err != nil {
		if known, unread := u.Store.Cluster.VolumeKnown(at.Volume); unread == nil && !known && at.Volume != assignment.DefaultVolume {
			return nil // the volume has been given up
		}
		return err
	}
	// A takeover without the stored end would accept an older copy for all later leaders.
	o.Reached, err = u.Store.LogEnds.Lookup(ctx, p.key, began)
	if err != nil {
		return err
	}
	o.Durable = func(end storage.LogEnd) { u.Store.LogEnds.Note(p.key, end) }
	location := path.Join(o.JournalRoot, o.Path)
	dir, err := o.Volume.OpenDir(location)
	if errors.Is(err, fs.ErrNotExist) {
		return u.unchanged(p) // the directory is lost, unless the partition has moved or is deleted
	} else if err != nil {
		return err
	}
	if needed, err := needsTakeover(p, dir); err != nil || !needed {
		return errors.Join(err, dir.Close())
	}
	taken, err := latemarkers.Take(ctx, u.Store.Engine, dir, o, func() (vfs.Dir, error) { return o.Volume.OpenDir(location) })
	if _, damaged := errors.AsType[*storage.CorruptionError](err); damaged && isUnbound(o.Volume, location) {
		return nil // it cannot be taken, and needs no journal
	} else if err != nil {
		return err
	}
	if p.use != nil {
		err = p.use(ctx, taken)
	}
	return errors.Join(err, taken.Handover(ctx)) // which abandons the partition if it fails
}

func isUnbound(v *storage.Volume, location string) bool {
	dir, err := v.OpenDir(location)
	if err != nil {
		return false
	}
	defer dir.Close()
	journal, err := logtool.BoundJournal(dir)
	return err == nil && journal == ""
}

func (u *Unbinder) takeOptions(p partition, at assignment.Location) (o storage.TakeOptions, err error) {
	o = storage.TakeOptions{
		Label: p.String(), Config: preservingConfig(), MinEpoch: u.MinEpoch,
		// Asked after the claim: a topic that is restored later gets a higher epoch than this one.
		StillAssigned: func() error { return errors.Join(u.Check(), u.unchanged(p)) },
	}
	o.Path = topicdir.PartitionPath(topicdir.Topic{Name: p.topic.Name, ID: p.topic.ID}, p.key.Partition, storage.Epoch(at.Copy))
	o.Volume, err = u.Store.Volumes.Volume(at.Volume)
	return o, err
}

// unchanged fails if the topic's state or the partition's location is not what it was.
func (u *Unbinder) unchanged(p partition) error {
	now, found := u.Current().Topic(p.topic.ID)
	if !found || now.State != p.topic.State || now.Partitions[p.key.Partition].Location() != p.row.Location() {
		return errors.New("its topic was changed meanwhile")
	}
	return nil
}

// preservingConfig removes no record and forgets no producer, whatever the topic's settings are.
func preservingConfig() storage.Config {
	c := storage.DefaultConfig()
	c.Delete, c.RetentionAge, c.ProducerExpiry = false, -1, 100*365*24*time.Hour
	return c
}
