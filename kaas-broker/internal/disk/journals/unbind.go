package journals

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/latemarkers"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/office"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// parallelUnbinds is how many partitions are examined at a time.
const parallelUnbinds = 16

// Unbinder leaves partitions unbound, whether they have a leader or not. It remembers the ones that
// it has finished, so that a repeated call costs only the rest.
type Unbinder struct {
	Store *Store
	// Current returns the newest assignment, and Check fails once this controller is replaced.
	Current func() *assignment.Assignment
	Check   func() error
	// Single is set for the only broker. It leads every live partition, and must not be fenced.
	Single bool
	// Slots is the number of coordinator slots.
	Slots int
	// MinEpoch is the lowest leader epoch of a takeover.
	MinEpoch storage.Epoch

	finished sync.Map // of assignment.Key
}

// partition is a partition of a topic, or a coordinator slot, as one assignment shows it.
type partition struct {
	key   assignment.Key
	topic *assignment.Topic // nil for a slot
	row   assignment.Partition
	use   func(context.Context, *storage.Partition) error // nil except in Borrow
}

func (p partition) softDeleted() bool { return p.topic != nil && p.topic.State == assignment.Kept }

func (p partition) String() string {
	if p.topic == nil {
		return fmt.Sprintf("coordinator-%d", p.key.Partition)
	}
	return fmt.Sprintf("%s-%d", p.topic.Name, p.key.Partition)
}

// All returns nil when no partition or slot is bound, and no earlier takeover can bind one. disabled
// reports whether a broker has confirmed that its journal is off. The caller must have made sure that
// no broker begins a takeover with its journal on.
//
// A frozen broker can still write a manifest under a claim that it made earlier, and that manifest
// would count unless there is a higher one. So a partition is taken over and handed back unless its
// highest epoch is that of a leader that has confirmed.
func (u *Unbinder) All(ctx context.Context, disabled func(node int32) bool) error {
	a := u.Current()
	all := u.slotsIn(a)
	// The journals of a deleted topic remain until its directories are gone, so the sweep covers it.
	all = append(all, partitionsIn(a, assignment.Live)...)
	all = append(all, partitionsIn(a, assignment.Kept)...)
	return u.each(ctx, all, func(p partition, dir vfs.Dir) (bool, error) {
		journal, err := storage.BoundJournal(dir)
		switch {
		case err != nil:
			return false, err
		case p.softDeleted():
			return true, nil
		case u.Single && journal != "":
			return false, errors.New("it is bound to a journal until it has been taken over")
		case u.Single:
			return false, nil
		}
		unconfirmed, err := hasUnconfirmedClaim(p, dir, disabled)
		return journal != "" || unconfirmed, err
	})
}

// FenceSlots returns nil when no takeover of a coordinator slot that is under way can succeed,
// unless its broker has confirmed. A leader's own claim check cannot show that, because it does not
// notice a higher claim whose broker froze before fencing it. Do not call All on the same Unbinder.
func (u *Unbinder) FenceSlots(ctx context.Context, confirmed func(node int32) bool) error {
	if u.Single {
		return nil
	}
	return u.each(ctx, u.slotsIn(u.Current()), func(p partition, dir vfs.Dir) (bool, error) {
		return hasUnconfirmedClaim(p, dir, confirmed)
	})
}

// hasUnconfirmedClaim reports whether the highest epoch may not be that of a leader that has
// confirmed.
func hasUnconfirmedClaim(p partition, dir vfs.Dir, confirmed func(node int32) bool) (bool, error) {
	highest, err := storage.HighestEpoch(dir)
	return !confirmed(p.row.Leader) || int32(highest) > p.row.Epoch, err
}

func (u *Unbinder) slotsIn(a *assignment.Assignment) []partition {
	var all []partition
	for slot := range u.Slots {
		p := partition{key: office.Slot(int32(slot)), row: assignment.Partition{Leader: assignment.NoBroker}}
		if slot < len(a.Slots) {
			p.row = a.Slots[slot]
		}
		all = append(all, p)
	}
	return all
}

// SoftDeleted unbinds the partitions of soft-deleted topics that a dead leader has left bound. They
// would keep its journal from being removed for as long as the topic is kept.
func (u *Unbinder) SoftDeleted(ctx context.Context) error {
	return u.each(ctx, partitionsIn(u.Current(), assignment.Kept), func(_ partition, dir vfs.Dir) (bool, error) {
		journal, err := storage.BoundJournal(dir)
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
		if _, finished := u.finished.Load(p.key); finished {
			continue
		}
		running.Go(func() error {
			errs[i] = ctx.Err()
			if errs[i] == nil {
				errs[i] = bounded(ctx, func(ctx context.Context) error { return u.unbind(ctx, p, began, needsTakeover) })
			}
			if errs[i] == nil {
				u.finished.Store(p.key, true)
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
	for home := p.row.Home(); ; {
		err := u.unbindIn(ctx, p, home, began, needsTakeover)
		moved, hasMoved := errors.AsType[*storage.MovedError](err)
		if !hasMoved || int32(moved.Epoch) <= home.Copy {
			return err
		}
		home = assignment.Home{Volume: moved.Volume, Copy: int32(moved.Epoch)}
	}
}

func (u *Unbinder) unbindIn(ctx context.Context, p partition, home assignment.Home, began time.Time, needsTakeover takeoverTest) error {
	o, err := u.takeOptions(p, home)
	if err != nil {
		if known, unread := u.Store.Cluster.VolumeKnown(home.Volume); unread == nil && !known && home.Volume != assignment.DefaultVolume {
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
		return nil // no release can take it, so it must not stand in the way of a rollback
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
	journal, err := storage.BoundJournal(dir)
	return err == nil && journal == ""
}

func (u *Unbinder) takeOptions(p partition, home assignment.Home) (o storage.TakeOptions, err error) {
	o = storage.TakeOptions{
		Label: p.String(), Config: preservingConfig(), MinEpoch: u.MinEpoch,
		// Asked after the claim: a topic that is restored later gets a higher epoch than this one.
		Entitled: func() error { return errors.Join(u.Check(), u.unchanged(p)) },
	}
	if p.topic == nil {
		o.Volume, o.JournalRoot, o.Path = u.Store.Slots.Volume, u.Store.Slots.Path, u.Store.SlotPath(int(p.key.Partition))
		return o, u.Store.Volumes.Refusal(volumes.ClusterDir)
	}
	o.Path = topicdir.PartitionPath(topicdir.Topic{Name: p.topic.Name, ID: p.topic.ID}, p.key.Partition, storage.Epoch(home.Copy))
	o.Volume, err = u.Store.Volumes.Volume(home.Volume)
	return o, err
}

// unchanged fails if the topic's state or the partition's home is not what it was.
func (u *Unbinder) unchanged(p partition) error {
	if p.topic == nil {
		return nil
	}
	now, found := u.Current().Topic(p.topic.ID)
	if !found || now.State != p.topic.State || now.Partitions[p.key.Partition].Home() != p.row.Home() {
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
