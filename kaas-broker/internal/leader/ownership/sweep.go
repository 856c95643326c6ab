package ownership

import (
	"context"
	"errors"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// sweepEvery is the time between two looks for what moves of brokers that died have left.
	sweepEvery = 6 * time.Hour
	// sweepRetry is when something is tried again that could not be removed.
	sweepRetry = time.Minute
	// sweepReturned is the time between the return of a volume, or its first use, and a look at it:
	// partitions are taken before.
	sweepReturned = time.Minute
	// sweepTimeout ends a removal on a volume that hangs.
	sweepTimeout = time.Minute
)

// recorded is a partition that this broker leads in the home that the catalog records. No broker is
// redirected to another directory of it any more.
type recorded struct {
	home  assignment.Home
	epoch storage.Epoch
}

// isDead reports whether no broker will ever need a directory of the partition. A move makes one
// with the number of its leader's epoch, and if that move had succeeded, no broker could lead at a
// higher epoch anywhere but there, or where it moved next. So of the numbers below the present
// epoch only the home is alive. Later leaders and frozen earlier ones cannot change that.
func (r recorded) isDead(home assignment.Home) bool {
	return home != r.home && home.Copy < int32(r.epoch) && (home.Copy > 0 || r.home.Copy > 0)
}

// sweep removes directories that partitions have left, and those of moves that failed.
//
// A dead directory stays dead, and its name is never used again, so any later leader can finish an
// interrupted removal. storage.DestroyPartition fences a broker that still leads there.
func (m *Manager) sweep(ctx context.Context) {
	every := time.NewTicker(sweepEvery)
	defer every.Stop()
	for {
		var again <-chan time.Time
		for _, topic := range m.takeOrphaned() {
			if err := m.sweepTopic(ctx, topic); err != nil && ctx.Err() == nil {
				m.options.Logger.Debug().Ctx(ctx).Err(err).Str("topic", topic.Name).Msg("old directories of partitions could not be removed yet")
				m.noteOrphans(topic.ID)
				again = time.After(sweepRetry)
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-every.C:
			m.suspectAll()
		case <-m.orphansFound:
		case <-again:
		}
	}
}

// noteOrphansLocked has the old directories of a partition removed, once for each home.
func (m *Manager) noteOrphansLocked(e *entry) {
	if e.led() && e.leadership.home.Copy > 0 && !e.leadership.swept && e.place.home() == e.leadership.home {
		e.leadership.swept = true
		m.orphaned[e.key.Topic] = struct{}{}
		wake(m.orphansFound)
	}
}

func (m *Manager) noteOrphans(topic uuid.UUID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.orphaned[topic] = struct{}{}
}

// suspectAll has all topics looked at. Without a second volume nothing can have moved.
func (m *Manager) suspectAll() {
	if len(m.options.Volumes.Members()) < 2 {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for id := range m.topics {
		m.orphaned[id] = struct{}{}
	}
	wake(m.orphansFound)
}

func (m *Manager) takeOrphaned() []*catalog.Topic {
	m.mu.Lock()
	defer m.mu.Unlock()
	var topics []*catalog.Topic
	for id := range m.orphaned {
		if topic := m.topics[id]; topic != nil {
			topics = append(topics, topic)
		}
	}
	clear(m.orphaned)
	return topics
}

// recordedOf returns the partitions of a topic that this broker leads where the catalog has them.
func (m *Manager) recordedOf(topic *catalog.Topic) map[int32]recorded {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := make(map[int32]recorded)
	for index := range topic.Partitions {
		e := m.entries[assignment.Key{Topic: topic.ID, Partition: index}]
		if e != nil && e.led() && e.place.home() == e.leadership.home {
			all[index] = recorded{e.leadership.home, e.partition.Epoch()}
		}
	}
	return all
}

func (m *Manager) sweepTopic(ctx context.Context, topic *catalog.Topic) error {
	partitions := m.recordedOf(topic)
	if len(partitions) == 0 {
		return nil
	}
	var errs []error
	for _, member := range m.options.Volumes.Members() {
		volume, err := m.options.Volumes.Volume(member.Name)
		if err == nil { // else the next look finds it
			errs = append(errs, removeDead(ctx, volume, member.Name, directoriesOf(topic), partitions))
		}
	}
	return errors.Join(errs...)
}

// clearTarget removes what earlier moves to a volume have left of a partition, so that it does not
// take the place that this one needs.
func (m *Manager) clearTarget(ctx context.Context, volume *storage.Volume, a *attempt) {
	partitions := map[int32]recorded{a.place.index: {a.leadership.home, a.partition.Epoch()}}
	if err := removeDead(ctx, volume, a.to, a.place.directories(), partitions); err != nil {
		m.options.Logger.Debug().Ctx(ctx).Err(err).Str("partition", a.entry.label).Msg("what earlier moves have left could not be removed yet")
	}
}

// discardCopy removes what a failed attempt has made. Its leadership goes on and does not move the
// partition any more, so no broker is ever redirected there.
func (m *Manager) discardCopy(a *attempt) {
	m.mu.Lock()
	closed := m.closed // a shutdown ends the attempts before it ends m.ctx
	m.mu.Unlock()
	if closed {
		return
	}
	volume, err := m.options.Volumes.Volume(a.to)
	if err == nil {
		// With the next epoch, this leadership's own copy counts as dead too.
		partitions := map[int32]recorded{a.place.index: {a.leadership.home, a.partition.Epoch() + 1}}
		err = removeDead(m.ctx, volume, a.to, a.place.directories(), partitions)
	}
	if err != nil {
		m.options.Logger.Debug().Err(err).Str("partition", a.entry.label).Msg("what a failed move has left could not be removed yet")
	}
}

// removeDead removes the dead directories of partitions on one volume.
func removeDead(ctx context.Context, volume *storage.Volume, name string, topic topicdir.Topic, partitions map[int32]recorded) error {
	ctx, cancel := context.WithTimeout(ctx, sweepTimeout)
	defer cancel()
	return aside(ctx, func() error {
		copies, err := topicdir.Copies(volume, topic)
		errs := []error{err}
		for _, c := range copies {
			r, led := partitions[c.Partition]
			if led && r.isDead(assignment.Home{Volume: name, Copy: int32(c.Of)}) {
				errs = append(errs, topicdir.DestroyCopy(ctx, volume, topic, c))
			}
		}
		return errors.Join(errs...)
	})
}

// aside makes file calls that may hang, unless ctx has ended. When it ends first, they go on by
// themselves.
func aside(ctx context.Context, calls func() error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return vfs.BoundedCall{}.Run(ctx, calls)
}
