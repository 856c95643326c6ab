package ownership

import (
	"slices"
	"sort"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// queueState says whether an entry waits for a takeover, and where.
type queueState uint8

const (
	queuedNowhere queueState = iota
	queuedNormal             // in queue.normal
	queuedUrgent             // in queue.urgent or queue.busy, even if it is only rarely used
)

// queue orders the takeovers on one volume. A file server takes only so many calls a second, so the
// goal is to spend them first on the partitions that clients are waiting for:
//
//  1. slots, partitions that a producer waits for, those whose leadership here has just failed, and
//     those that have got a new location;
//  2. those that were busy before a failover;
//  3. the other partitions of the waiting producers' topics;
//  4. those that other requests wait for, of which one wide consumer can name thousands;
//  5. those that were rarely used, the topics that clients have asked about, and the rest.
//
// Classes 3 to 5 wait while the throttle is full. Classes 4 and 5 also wait while a busy partition
// is being taken over; see reserved.
//
// entry.load is the partition's load before the failover: 0 if it had none, and negative if it is
// unknown. push places an entry that is not queued yet by that load and by its urgency:
//
//	load                 urgent   list     state          class
//	steadyLoad or more   either   busy     queuedUrgent   2
//	less, but above 0    either   busy     queuedUrgent   5, as rarely used
//	0 or unknown         yes      urgent   queuedUrgent   1
//	0 or unknown         no       normal   queuedNormal   5
//
// A queued entry of classes 3 to 5 moves to class 1 if it is pushed again as urgent. An entry of
// normal rises to class 3 while its topic is in written, and any of class 5 rises to class 4
// through noteReadLocked. MarkBusy pushes an entry as urgent, and then sets its load to steadyLoad,
// so that its takeover counts as busy for the reservation and the throttle.
//
// An entry can be in several lists, because it is not removed from one when it joins another. Only
// entry.state says whether it is still queued, so it is taken once, and skipped in the other lists.
// The manager's mutex guards a queue.
type queue struct {
	volume  string
	running int // the workers, each of which runs one takeover at a time

	urgent  []*entry    // class 1
	busy    []*entry    // those with a known load, the highest first: class 2, then the rarely used
	written []uuid.UUID // the topics of class 3, the next one first
	reads   []*entry    // class 4
	// preferred are the topics of class 5 that clients have asked about, the next one first.
	preferred []uuid.UUID
	normal    []*entry               // the rest of class 5
	byTopic   map[uuid.UUID][]*entry // the entries of normal again, for written and preferred

	takingBusy int       // takeovers under way of partitions with at least steadyLoad
	busyBegan  time.Time // when the last of them began
	throttle   throttle  // limits the idle takeovers of a failover, until the queue is empty
}

const (
	// maxReserved bounds how long the takeover of a busy partition delays those of idle ones.
	maxReserved = time.Second
	// reservedRecheck is how often a worker looks at a queue whose entries are being kept back.
	reservedRecheck = 10 * time.Millisecond
	// steadyLoad is the load of one append a second, because the controller's measure of load
	// (active.Load) counts an append as 64 KiB. With this load a partition is busy. With less,
	// probably no producer is waiting yet.
	steadyLoad = 64 << 10
)

// reserved reports whether the file server is reserved for the takeovers of busy partitions. If
// others ran beside them, the server would reach its limit of calls, and make each call wait.
func (q *queue) reserved() bool { return q.takingBusy > 0 && time.Since(q.busyBegan) < maxReserved }

// rarelyUsed reports whether the partition had some load before a failover, but below steadyLoad.
func (e *entry) rarelyUsed() bool { return e.load > 0 && e.load < steadyLoad }

// push queues an entry, or moves a queued one ahead if it has become urgent.
func (q *queue) push(e *entry, urgent bool) {
	urgent = urgent || e.key.IsSlot()
	switch {
	case e.load > 0 && e.state == queuedNowhere:
		e.state = queuedUrgent
		at := sort.Search(len(q.busy), func(i int) bool { return q.busy[i].load < e.load })
		q.busy = slices.Insert(q.busy, at, e)
	case urgent && (e.state != queuedUrgent || e.rarelyUsed()):
		e.load = 0 // it no longer counts as rarely used, so another push does not add it again
		e.state = queuedUrgent
		q.urgent = append(q.urgent, e)
	case !urgent && e.state == queuedNowhere:
		e.state = queuedNormal
		q.normal = append(q.normal, e)
		q.byTopic[e.key.Topic] = append(q.byTopic[e.key.Topic], e)
	}
}

// pop returns the next entry in the order of the classes, or nil. It returns one of class 5, which
// no request waits for, only if background is set. A worker sets that unless the queue has more
// workers than Options.Background.
func (q *queue) pop(background bool) *entry {
	if e := dequeue(&q.urgent); e != nil {
		return e
	}
	if e := peek(&q.busy); e != nil && !e.rarelyUsed() {
		return dequeue(&q.busy)
	}
	if q.throttle.full() {
		return nil
	}
	if e := q.popTopics(&q.written); e != nil {
		return e
	}
	if q.reserved() {
		return nil
	}
	if e := dequeue(&q.reads); e != nil {
		return e
	}
	if !background {
		return nil
	}
	if e := dequeue(&q.busy); e != nil {
		return e
	}
	if e := q.popTopics(&q.preferred); e != nil {
		return e
	}
	e := dequeue(&q.normal)
	if e == nil {
		clear(q.byTopic) // it has only the entries of normal, and none of those is left
	}
	return e
}

// popTopics takes entries from these topics round-robin.
func (q *queue) popTopics(topics *[]uuid.UUID) *entry {
	for len(*topics) > 0 {
		topic := (*topics)[0]
		list := q.byTopic[topic]
		e := dequeue(&list)
		q.byTopic[topic] = list
		*topics = (*topics)[1:]
		if e != nil {
			*topics = append(*topics, topic)
			return e
		}
	}
	return nil
}

func (q *queue) addTopic(topics *[]uuid.UUID, topic uuid.UUID) {
	if len(q.byTopic[topic]) > 0 && !slices.Contains(*topics, topic) {
		*topics = append(*topics, topic)
	}
}

// peek returns the first entry of a list that is still queued, and drops those before it.
func peek(list *[]*entry) *entry {
	for i, e := range *list {
		if e.state != queuedNowhere {
			*list = (*list)[i:]
			return e
		}
	}
	*list = nil
	return nil
}

// dequeue removes and returns the first entry of a list that is still queued, or nil.
func dequeue(list *[]*entry) *entry {
	e := peek(list)
	if e != nil {
		e.state = queuedNowhere
		*list = (*list)[1:]
	}
	return e
}

// noteReadLocked moves a queued partition that a request has asked for ahead of the idle ones.
func (m *Manager) noteReadLocked(e *entry) {
	if (e.state == queuedNormal || e.rarelyUsed()) && !e.read && !m.closed {
		q := m.queueLocked(e)
		e.read = true
		q.reads = append(q.reads, e)
		m.startWorkerLocked(q, true) // a client waits, so the higher limit of workers applies
	}
}

// MarkBusy gives priority to a partition for whose takeover a producer waits. The other partitions
// of its topic come next: the producer may need them too, but this broker cannot see its further
// requests while the first one waits.
func (m *Manager) MarkBusy(topic *catalog.Topic, index int32) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.entries[assignment.Key{Topic: topic.ID, Partition: index}]
	if e == nil || e.partition != nil || !e.idle() {
		return
	}
	q := m.queueLocked(e)
	q.addTopic(&q.written, topic.ID)
	if e.taking != nil {
		e.taking.busy = true
	} else if e.state != queuedNowhere {
		m.enqueueLocked(e, true) // urgent
		e.load = steadyLoad      // after enqueueLocked, which clears the load
	}
}

// idle reports whether no producer is known to wait for the takeover. One may wait if the partition
// is busy, or if its leader has been asked to hand it over (planned).
func (e *entry) idle() bool {
	awaited := e.taking != nil && (e.taking.busy || e.taking.planned)
	return e.load < steadyLoad && !awaited
}

// Prefer moves the partitions of a topic ahead of other topics in the queue of takeovers. Most
// clients send no request to a partition without a leader: they only ask for its topic's metadata.
func (m *Manager) Prefer(topic *catalog.Topic) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, q := range m.queues {
		q.addTopic(&q.preferred, topic.ID)
	}
}

// TakingOver reports whether a takeover is queued or under way. It looks only at the workers,
// because a queue with waiting entries always has one.
func (m *Manager) TakingOver() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, q := range m.queues {
		if q.running > 0 {
			return true
		}
	}
	return false
}

// queueLocked returns the queue of a partition's volume. Each queue has its own workers, so that a
// hanging volume does not delay takeovers on the others.
func (m *Manager) queueLocked(e *entry) *queue {
	q := m.queues[e.location.Volume]
	if q == nil {
		q = &queue{volume: e.location.Volume, byTopic: make(map[uuid.UUID][]*entry)}
		m.queues[q.volume] = q
	}
	return q
}

// nextLocked returns the next entry for the queue's worker, or nil.
func (m *Manager) nextLocked(q *queue, background bool) *entry {
	for !m.closed {
		e := q.pop(background)
		switch {
		case e == nil:
			return nil
		case e.gone: // it was dropped while it was queued
		case e.location.Volume != q.volume: // its new location became known while it was queued
			m.enqueueLocked(e, true)
		default:
			return e
		}
	}
	return nil
}
