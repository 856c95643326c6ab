package coordinator

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

const (
	echoInterval = time.Second
	// fullEchoInterval is how often unchanged offsets are sent again. With a receiver that forgets
	// older ones, that repairs lost removals and the late writes of a replaced coordinator.
	fullEchoInterval = time.Hour
	// echoPiece is how many offsets are read each time that the slot's lock is taken.
	echoPiece = 512
	// fullEchoPiece is about how many unchanged offsets are sent at once, which bounds their
	// memory.
	fullEchoPiece = 4096
)

// OffsetEcho receives a copy of the committed offsets, which the coordinator never reads. Each slot
// calls it from a goroutine of its own, so it cannot delay or fail a commit.
type OffsetEcho interface {
	// Destination identifies where the offsets go, and is uuid.Nil while there is no such place. A new
	// destination gets all offsets, and so does the present one after a slot's load and every hour.
	Destination() uuid.UUID
	// Send gets the newest durable value of each offset that has changed, about once a second. It
	// must keep the order within a group. It returns the changes to send again.
	Send(ctx context.Context, changes []OffsetChange) (failed []OffsetChange)
}

// ChangeKind says what an OffsetChange stands for. Changes are sent in the order of their kinds.
type ChangeKind int8

// The kinds of changes.
const (
	OffsetRemoved ChangeKind = iota
	GroupRemoved
	OffsetCommitted
)

// OffsetChange is a change of a group's committed offsets.
type OffsetChange struct {
	Kind      ChangeKind
	Group     string
	Partition offset.Partition // unless Kind is GroupRemoved
	Committed offset.Committed // if Kind is OffsetCommitted
}

func (o *OffsetChange) key() slot.Key {
	if o.Kind == GroupRemoved {
		return slot.Key{Kind: slot.KindGroup, ID: o.Group}
	}
	return slot.OffsetKey(o.Group, o.Partition.Topic, o.Partition.Partition)
}

// appendOffsets appends records that may change committed offsets. The caller holds the lock.
func (l *leadership) appendOffsets(records []slot.Record) (slot.Pending, error) {
	pending, err := l.slot.Append(records...)
	for i := range records {
		if err == nil && records[i].Key.Kind == slot.KindOffset {
			l.noteChange(records[i].Key)
		}
	}
	return pending, err
}

// noteChange takes the key of an offset, or that of a removed group. The caller holds the lock.
func (l *leadership) noteChange(key slot.Key) {
	if l.changed != nil {
		l.changed[key] = struct{}{}
	}
}

// echo sends the offsets of one leadership to Options.Echo.
type echo struct {
	*Coordinator
	led *leadership

	destination uuid.UUID
	lastFull    time.Time
	failed      []OffsetChange
	unsent      []string // the groups that a full echo has yet to send
	// hidden has the keys with offsets of a former topic, by the topic that has its name.
	hidden map[namesake]map[slot.Key]struct{}
}

type namesake struct {
	name string
	id   uuid.UUID
}

// startEcho returns a function that waits for the echo, which ends when the leadership is closed.
func (c *Coordinator) startEcho(led *leadership) (wait func()) {
	var running sync.WaitGroup
	if c.options.Echo != nil {
		e := &echo{Coordinator: c, led: led}
		running.Go(func() { every(led.ctx, echoInterval, e.round) })
	}
	return running.Wait
}

func (e *echo) round() {
	e.send()
	for len(e.unsent) > 0 && len(e.failed) == 0 && e.led.ctx.Err() == nil {
		e.send()
	}
}

// send reads the values when it sends them, so that no key ever has more than one value queued.
func (e *echo) send() {
	keys, began := e.due(), time.Now()
	if len(keys) == 0 {
		return
	}
	changes := make([]OffsetChange, 0, len(keys))
	var rests slot.Pending
	for piece := range slices.Chunk(keys, echoPiece) {
		e.led.Lock()
		for _, key := range piece {
			changes = append(changes, e.changeOf(key))
		}
		rests = e.led.Barrier()
		e.led.Unlock()
	}
	e.failed = changes
	if awaitCertain(e.led.ctx, e.led, rests, began) == nil {
		slices.SortFunc(changes, func(a, b OffsetChange) int { return cmp.Compare(a.Kind, b.Kind) })
		e.failed = e.options.Echo.Send(e.led.ctx, changes)
	}
}

// due returns the keys to send now.
func (e *echo) due() []slot.Key {
	e.led.Lock()
	keys, failed := e.led.changed, e.failed
	e.led.changed, e.failed = map[slot.Key]struct{}{}, nil
	e.led.Unlock()
	switch destination := e.options.Echo.Destination(); {
	case destination == uuid.Nil:
		e.destination, e.unsent = uuid.Nil, nil
		return nil
	case destination != e.destination || time.Since(e.lastFull) >= fullEchoInterval:
		// Failed removals are given up, so that a long outage does not fill the memory with them.
		e.destination, e.lastFull, failed = destination, time.Now(), nil
		e.unsent, e.hidden = e.led.groupIDs(), map[namesake]map[slot.Key]struct{}{}
	}
	// A restore can bring their topic back without a change of the offsets.
	for topic, hidden := range e.hidden {
		if id, known := e.topicID(topic.name); known && id != topic.id {
			maps.Copy(keys, hidden)
			delete(e.hidden, topic)
		}
	}
	e.addUnsent(keys)
	for i := range failed {
		keys[failed[i].key()] = struct{}{}
	}
	return slices.Collect(maps.Keys(keys))
}

func (e *echo) addUnsent(keys map[slot.Key]struct{}) {
	for limit := len(keys) + fullEchoPiece; len(e.unsent) > 0 && len(keys) < limit; e.unsent = e.unsent[1:] {
		e.led.Lock()
		if id := e.unsent[0]; e.led.groups[id] != nil {
			for _, at := range e.led.groups[id].offsets.Partitions() {
				keys[slot.OffsetKey(id, at.Topic, at.Partition)] = struct{}{}
			}
		}
		e.led.Unlock()
	}
}

// changeOf returns the present state of a key. An offset of an earlier topic of the same name counts
// as removed. The caller holds the lock.
func (e *echo) changeOf(key slot.Key) OffsetChange {
	if key.Kind == slot.KindGroup {
		return OffsetChange{Kind: GroupRemoved, Group: key.ID}
	}
	change := OffsetChange{Kind: OffsetRemoved, Group: key.ID, Partition: offset.Partition{Topic: key.Topic, Partition: key.Partition}}
	if g := e.led.groups[key.ID]; g != nil {
		id, _ := e.topicID(key.Topic) // a topic that is not known here may only be new
		committed, found := g.offsets.Get(change.Partition, id)
		if found {
			change.Kind, change.Committed = OffsetCommitted, committed
		}
		if versions := len(g.offsets.Versions(change.Partition)); versions > 1 || versions == 1 && !found {
			topic := namesake{key.Topic, id}
			if e.hidden[topic] == nil {
				e.hidden[topic] = map[slot.Key]struct{}{}
			}
			e.hidden[topic][key] = struct{}{}
		}
	}
	return change
}
