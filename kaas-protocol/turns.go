package protocol

import (
	"container/list"
	"context"
	"math/bits"
	"runtime"
	"slices"
	"sync"
	"time"
)

// Costs are in rows, such as the partitions of a Fetch. One takes about a microsecond.
const (
	requestCost   = 110 // includes the system calls, which need no turn
	bytesPerCost  = 4 << 10
	handshakeCost = 1000
	resumeCost    = 10 // of each further turn
)

const (
	// A request's turn expires after turnTicks ticks, and only while others wait. Ticks are counted
	// instead of time, because a CPU limit stops the whole process for much longer than that.
	turnTick  = 5 * time.Millisecond
	turnTicks = 3
	// maxResumedInRow keeps work that needs many turns, such as a handshake that arrives a byte at a
	// time, from locking new work out.
	maxResumedInRow = 8
	// A wait for a turn counts as a shortage of CPU if it is this long, and has so many ticks. A
	// process that was only frozen has had none.
	longTurnWait  = time.Second
	longTurnTicks = 40
)

// turns lets only a few requests and TLS handshakes compute at once. Go has no priorities, so
// thousands of runnable goroutines would delay all others by seconds, including a broker's
// heartbeats, and would queue as long for each lock. These invariants are always true:
//
//   - Work waits in one queue for each API and order of size. Queues that have waiters get equal
//     shares of the cost, so wide fetches and small produce requests cannot starve each other. One
//     fair queue over all connections would not do: 2,000 consumers would take nearly everything.
//   - Within a queue, work that has had a turn goes first. Otherwise all requests would advance
//     together, and time out together.
//   - New requests go in order of arrival. New handshakes go newest first, because the oldest
//     clients of a long queue are about to time out.
//   - A request's turn expires, so a handler that blocks without Pause stops nobody else.
type turns struct {
	mutex   sync.Mutex
	free    int
	holders []*work
	queues  map[workClass]*turnQueue
	waiting []*turnQueue // those with waiters
	served  int64        // turnQueue.spent of the queue that had the last turn
	ticks   int
	ticking bool

	delayed time.Time // when work last had waited for longTurnWait
	busiest string    // the queue with the most cost at that time
}

// workClass selects a queue.
type workClass struct {
	row  *row // nil for handshakes
	size int  // the logarithm of the cost
}

// turnQueue holds the waiting *work of one class.
type turnQueue struct {
	name           string
	resumed, fresh list.List
	resumedInRow   int
	spent          int64 // the cost of the turns that it has had
	backlog        int64 // the cost of its waiters
}

// work is a request or a handshake. The mutex of turns guards it.
type work struct {
	class workClass
	cost  int64 // of its next turn
	begun bool  // it has had a turn

	holding bool
	since   int // the tick at which its turn began, or its wait

	// While it waits:
	granted chan struct{}
	line    *list.List
	place   *list.Element
	queued  time.Time
}

// newTurns takes Limits.Turns. Without it only handshakes take turns, and leave most cores to requests.
func newTurns(count int) *turns {
	if count <= 0 {
		count = min(max(runtime.GOMAXPROCS(0)/4, 1), 4)
	}
	return &turns{free: count, queues: make(map[workClass]*turnQueue)}
}

func requestWork(r *row, rows, bytes int) work {
	cost := requestCost + rows + bytes/bytesPerCost
	return work{class: workClass{row: r, size: bits.Len(uint(cost)) / 2}, cost: int64(cost)}
}

// arrivalWork has a queue of its own for each API, because the request's rows are not counted yet.
func arrivalWork(r *row) work { return work{class: workClass{row: r}, cost: requestCost} }

// ask returns nil if w has a turn at once. Otherwise the channel is closed when it gets one, or
// when it has left the queue. Either way, the caller must call leave.
func (t *turns) ask(w *work) <-chan struct{} {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	return t.askLocked(w)
}

func (t *turns) askLocked(w *work) <-chan struct{} {
	if t.free > 0 {
		t.holdLocked(w)
		return nil
	}
	q := t.queueLocked(w.class)
	if q.backlog == 0 {
		// A queue cannot save up turns while it is idle.
		q.spent = max(q.spent, t.served)
		t.waiting = append(t.waiting, q)
	}
	q.backlog += w.cost
	w.granted = make(chan struct{})
	w.queued = time.Now()
	w.since = t.ticks
	w.line = &q.fresh
	if w.begun {
		w.line = &q.resumed
	}
	if w.class.row == nil && !w.begun {
		w.place = w.line.PushFront(w)
	} else {
		w.place = w.line.PushBack(w)
	}
	t.armLocked()
	return w.granted
}

func (t *turns) queueLocked(class workClass) *turnQueue {
	q := t.queues[class]
	if q == nil {
		q = &turnQueue{name: "TLS handshake"}
		if class.row != nil {
			q.name = class.row.spec.Name
		}
		t.queues[class] = q
	}
	return q
}

// leave ends w's turn, or its wait for one. It does nothing if w has neither.
func (t *turns) leave(w *work) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	t.leaveLocked(w)
}

func (t *turns) leaveLocked(w *work) {
	if w.line != nil {
		t.dequeueLocked(w)
	}
	if !w.holding {
		return
	}
	w.holding = false
	t.holders = remove(t.holders, w)
	t.free++
	if len(t.waiting) > 0 {
		t.grantLocked()
	}
}

// grantLocked gives a free turn to the queue that has had least.
func (t *turns) grantLocked() {
	q := t.waiting[0]
	for _, other := range t.waiting {
		if other.spent < q.spent {
			q = other
		}
	}
	w := q.next()
	if t.ticks-w.since >= longTurnTicks && time.Since(w.queued) >= longTurnWait {
		t.noteDelayLocked()
	}
	t.served = q.spent
	q.spent += w.cost
	t.dequeueLocked(w)
	t.holdLocked(w)
}

func (q *turnQueue) next() *work {
	freshIsDue := q.fresh.Len() > 0 && q.resumedInRow >= maxResumedInRow
	if q.resumed.Len() == 0 || freshIsDue {
		q.resumedInRow = 0
		return q.fresh.Front().Value.(*work)
	}
	q.resumedInRow++
	return q.resumed.Front().Value.(*work)
}

func (t *turns) dequeueLocked(w *work) {
	q := t.queues[w.class]
	w.line.Remove(w.place)
	w.line = nil
	close(w.granted)
	q.backlog -= w.cost
	if q.backlog == 0 {
		t.waiting = remove(t.waiting, q)
	}
}

func (t *turns) holdLocked(w *work) {
	t.free--
	t.holders = append(t.holders, w)
	w.holding = true
	w.since = t.ticks
	w.begun = true
	w.cost = resumeCost
}

func (t *turns) armLocked() {
	if !t.ticking && len(t.waiting) > 0 {
		t.ticking = true
		time.AfterFunc(turnTick, t.tick)
	}
}

// tick ends the turns of requests that have had theirs for too long. A handshake never blocks
// during a turn.
func (t *turns) tick() {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	t.ticks++
	for _, w := range slices.Clone(t.holders) {
		if w.class.row != nil && t.ticks-w.since >= turnTicks {
			w.class.row.meter.turnExpired(context.Background())
			t.leaveLocked(w)
		}
	}
	t.ticking = false
	t.armLocked()
}

func (t *turns) noteDelayLocked() {
	busiest := t.waiting[0]
	for _, q := range t.waiting {
		if q.backlog > busiest.backlog {
			busiest = q
		}
	}
	t.delayed = time.Now()
	t.busiest = busiest.name
}

// lastDelay says when work last had waited long, and which API had most work waiting.
func (t *turns) lastDelay() (at time.Time, api string) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	return t.delayed, t.busiest
}

func remove[T comparable](all []T, one T) []T {
	at := slices.Index(all, one)
	return slices.Delete(all, at, at+1)
}
