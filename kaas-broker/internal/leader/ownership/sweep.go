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

// A move leaves a directory behind: the old one if it succeeds, and the unfinished copy if it
// fails. The partition's leader removes those that are dead; see recorded.isDead. Manager.sweep
// does that in the background for the topics in Manager.orphaned. clearTarget and discardCopy do it
// before and after an attempt to move.

const (
	// sweepEvery is the time between two searches of all topics. They find the directories of moves
	// that a dying broker has left unfinished.
	sweepEvery = 6 * time.Hour
	// sweepRetry is the delay before a failed removal is tried again.
	sweepRetry = time.Minute
	// sweepReturned is the time from the return of a volume, or its first use, until a sweep. The
	// takeovers go first.
	sweepReturned = time.Minute
	// sweepTimeout ends a removal on a volume that hangs.
	sweepTimeout = time.Minute
)

// recorded is the location and the leader epoch of a partition that this broker leads, in the
// location that the catalog records. Only then may its former directories go. Until the catalog has
// a new location, a takeover opens the old directory, and follows a pointer there to the new one.
type recorded struct {
	location assignment.Location
	epoch    storage.Epoch
}

// isDead reports whether no broker will ever need the partition's directory in the given location. Every
// directory with a copy number below the present epoch is dead, except the present location. Copy 0 is
// the original directory, and is dead only once the partition has moved.
//
// A move names its directory after its leader's epoch. If that move has succeeded, every leader
// with a higher epoch leads there, or where the partition has moved next. So such a directory is
// the present location, a former location, or the remains of a failed move. Neither later leaders nor
// frozen earlier ones can change that. For a leader of epoch 9 whose location is copy 5:
//
//	copy 0    dead: the original directory
//	copy 3    dead: a former location, or a failed move
//	copy 5    kept: the present location
//	copy 7    dead: had that move succeeded, this leader would not be in copy 5
//	copy 9    kept: this leader may be moving there
//	copy 10   kept: a later leader may have replaced this one, and moved there
func (r recorded) isDead(location assignment.Location) bool {
	fromEarlierEpoch := location.Copy < int32(r.epoch)
	madeByMove := location.Copy > 0
	partitionHasMoved := r.location.Copy > 0
	return location != r.location && fromEarlierEpoch && (madeByMove || partitionHasMoved)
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

// noteOrphansLocked schedules a sweep for the orphans of a moved partition. It does so once in each
// leadership, and only when the catalog has the new location; see recorded.
func (m *Manager) noteOrphansLocked(e *entry) {
	if e.led() && e.leadership.location.Copy > 0 && !e.leadership.swept && e.place.location() == e.leadership.location {
		e.leadership.swept = true
		m.orphaned[e.key.Topic] = struct{}{}
		wake(m.orphansFound)
	}
}

// noteOrphans lists a topic for the next round of sweep, without starting one.
func (m *Manager) noteOrphans(topic uuid.UUID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.orphaned[topic] = struct{}{}
}

// suspectAll schedules a sweep of all topics. With a single volume it does nothing, because no
// partition can have moved.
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

// takeOrphaned returns the topics that wait for a sweep, and clears that list.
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
		if e != nil && e.led() && e.place.location() == e.leadership.location {
			all[index] = recorded{e.leadership.location, e.partition.Epoch()}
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
		if err == nil { // an offline volume is swept when it returns
			errs = append(errs, removeDead(ctx, volume, member.Name, directoriesOf(topic), partitions))
		}
	}
	return errors.Join(errs...)
}

// clearTarget removes what earlier moves of a partition have left on the target volume, to free
// that space for this attempt. An attempt begins only in the location that the catalog records
// (entry.mayMove), as recorded requires.
func (m *Manager) clearTarget(ctx context.Context, volume *storage.Volume, a *attempt) {
	partitions := map[int32]recorded{a.place.index: {a.leadership.location, a.partition.Epoch()}}
	if err := removeDead(ctx, volume, a.to, a.place.directories(), partitions); err != nil {
		m.options.Logger.Debug().Ctx(ctx).Err(err).Str("partition", a.entry.label).Msg("what earlier moves have left could not be removed yet")
	}
}

// discardCopy removes what a failed attempt has made. The attempt's leadership must still be
// running. That shows that the move has not taken effect, and a leadership makes only one attempt,
// so no broker is ever redirected to the copy. During a shutdown the copy is left to a later sweep.
func (m *Manager) discardCopy(a *attempt) {
	m.mu.Lock()
	closed := m.closed // m.ctx would not show it: a shutdown ends the attempts first
	m.mu.Unlock()
	if closed {
		return
	}
	volume, err := m.options.Volumes.Volume(a.to)
	if err == nil {
		// With the next epoch, this leadership's own copy counts as dead too.
		partitions := map[int32]recorded{a.place.index: {a.leadership.location, a.partition.Epoch() + 1}}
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
			if led && r.isDead(assignment.Location{Volume: name, Copy: int32(c.Of)}) {
				errs = append(errs, topicdir.DestroyCopy(ctx, volume, topic, c))
			}
		}
		return errors.Join(errs...)
	})
}

// aside runs file calls that may hang on another goroutine, and waits for them until ctx ends. They
// then continue in the background. If ctx has already ended, they do not start.
func aside(ctx context.Context, calls func() error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return vfs.BoundedCall{}.Run(ctx, calls)
}
