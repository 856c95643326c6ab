package ownership

import (
	"slices"
	"sort"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
)

// queueState says whether an entry waits for a takeover, and where.
type queueState uint8

const (
	queuedNowhere queueState = iota
	queuedNormal
	queuedUrgent
)

// queue orders the takeovers on one volume: first slots and partitions that a request waits for,
// then those that were busy before a failover, then the topics that clients have asked about,
// round-robin, then the rest. An entry that moves to another list stays in the old one too, and is
// skipped there.
type queue struct {
	volume         string
	urgent, normal []*entry
	byTopic        map[uuid.UUID][]*entry // the entries of normal again
	preferred      []uuid.UUID            // topics of byTopic, the next one first
	running        int                    // workers
	busy           []*entry               // in the state queuedUrgent, the highest load first
	takingBusy     int                    // takeovers under way of those with at least steadyLoad
	busyBegan      time.Time              // of the last of them
	throttle       throttle               // of all others, from then until the queue is empty
}

const (
	// maxReserved bounds how long the takeover of a busy partition holds up those of idle ones.
	maxReserved     = time.Second
	reservedRecheck = 10 * time.Millisecond
	// steadyLoad is one append a second. With less, probably no producer is waiting yet.
	steadyLoad = 64 << 10
)

// reserved reports whether the file server's calls are left to the busy partitions. Beside other
// takeovers, each of their calls would wait for the server's budget.
func (q *queue) reserved() bool { return q.takingBusy > 0 && time.Since(q.busyBegan) < maxReserved }

func (e *entry) rarelyUsed() bool { return e.load > 0 && e.load < steadyLoad }

func (q *queue) push(e *entry, urgent bool) {
	urgent = urgent || e.key.IsSlot()
	switch {
	case e.load > 0 && e.state == queuedNowhere:
		e.state = queuedUrgent
		at := sort.Search(len(q.busy), func(i int) bool { return q.busy[i].load < e.load })
		q.busy = slices.Insert(q.busy, at, e)
	case urgent && (e.state != queuedUrgent || e.rarelyUsed()):
		e.load = 0 // it is moved only once
		e.state = queuedUrgent
		q.urgent = append(q.urgent, e)
	case !urgent && e.state == queuedNowhere:
		e.state = queuedNormal
		q.normal = append(q.normal, e)
		q.byTopic[e.key.Topic] = append(q.byTopic[e.key.Topic], e)
	}
}

// pop returns the next entry or nil; without background, only an urgent or steadily used one.
func (q *queue) pop(background bool) *entry {
	var e *entry
	if e, q.urgent = dequeue(q.urgent, queuedUrgent); e != nil {
		return e
	}
	e, rest := dequeue(q.busy, queuedUrgent)
	if e != nil && e.rarelyUsed() && !background {
		e.state = queuedUrgent
		return nil
	}
	if q.busy = rest; e != nil || !background {
		return e
	}
	for len(q.preferred) > 0 {
		topic := q.preferred[0]
		q.preferred = q.preferred[1:]
		if e, q.byTopic[topic] = dequeue(q.byTopic[topic], queuedNormal); e != nil {
			q.preferred = append(q.preferred, topic)
			return e
		}
	}
	if e, q.normal = dequeue(q.normal, queuedNormal); e == nil {
		clear(q.byTopic)
	}
	return e
}

// dequeue takes the first entry that is still in the given state off a list.
func dequeue(list []*entry, state queueState) (first *entry, rest []*entry) {
	for i, e := range list {
		if e.state == state {
			e.state = queuedNowhere
			return e, list[i+1:]
		}
	}
	return nil, nil
}

// Prefer moves the partitions of a topic ahead of other topics in the queue of takeovers. Most
// clients send no request to a partition without a leader: they only ask for its topic's metadata.
func (m *Manager) Prefer(topic *catalog.Topic) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, q := range m.queues {
		if len(q.byTopic[topic.ID]) > 0 && !slices.Contains(q.preferred, topic.ID) {
			q.preferred = append(q.preferred, topic.ID)
		}
	}
}

// TakingOver reports whether a takeover is queued or under way, without a look at each partition.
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
	q := m.queues[e.home.Volume]
	if q == nil {
		q = &queue{volume: e.home.Volume, byTopic: make(map[uuid.UUID][]*entry)}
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
		case e.gone:
		case e.home.Volume != q.volume: // discovered while it was queued
			m.enqueueLocked(e, true)
		default:
			return e
		}
	}
	return nil
}
