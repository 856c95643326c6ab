package protocol

import (
	"container/list"
	"runtime"
	"sync"
)

// handshakeTurns lets few TLS handshakes of a server compute at once. Thousands of runnable ones
// would delay every other goroutine by seconds, including a broker's heartbeats.
type handshakeTurns struct {
	mutex sync.Mutex
	free  int
	// Both queues hold *turn. hellos is served newest first, because the oldest clients of a long
	// queue are about to time out. begun is served in order.
	hellos, begun list.List
	begunInRow    int
}

// maxBegunInRow finishes handshakes before it begins others, but keeps clients that send a byte at a
// time from taking all turns.
const maxBegunInRow = 4

type turn struct {
	granted chan struct{}
	queue   *list.List // nil once granted
	place   *list.Element
}

func newHandshakeTurns() *handshakeTurns {
	return &handshakeTurns{free: min(max(runtime.GOMAXPROCS(0)/4, 1), 4)}
}

func (h *handshakeTurns) request(begun bool) *turn {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	t := &turn{granted: make(chan struct{})}
	if begun {
		t.queue, t.place = &h.begun, h.begun.PushBack(t)
	} else {
		t.queue, t.place = &h.hellos, h.hellos.PushFront(t)
	}
	h.grantLocked()
	return t
}

// cancel gives up a turn, whether it was granted or not.
func (h *handshakeTurns) cancel(t *turn) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	if t.queue != nil {
		t.queue.Remove(t.place)
		return
	}
	h.free++
	h.grantLocked()
}

func (h *handshakeTurns) release() {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.free++
	h.grantLocked()
}

func (h *handshakeTurns) grantLocked() {
	if h.free == 0 || h.hellos.Len()+h.begun.Len() == 0 {
		return
	}
	queue := &h.begun
	h.begunInRow++
	if h.begun.Len() == 0 || h.hellos.Len() > 0 && h.begunInRow > maxBegunInRow {
		queue, h.begunInRow = &h.hellos, 0
	}
	t := queue.Remove(queue.Front()).(*turn)
	h.free, t.queue = h.free-1, nil
	close(t.granted)
}
