package protocol

import (
	"slices"
	"sync"
	"time"
)

const (
	// sendFloor is the slowest rate, in bytes per second, at which a client takes an answer that
	// holds memory for which others wait.
	sendFloor = 64 << 10
	// paceWindow is the time over which that is measured: the kernel takes megabytes at once, and
	// then nothing is read for long.
	paceWindow = 2 * lookInterval
)

// pace watches how fast a client takes one answer. Only the time in writes counts, because the
// client is not to blame for encoding or file reads. A nil pace is not in a hurry.
type pace struct {
	budgets []*budget // of which the request holds bytes

	mutex  sync.Mutex // TLS also writes what reading asks for
	waited time.Duration
	taken  int // bytes in that time
}

// add records a write.
func (p *pace) add(bytes int, took time.Duration) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.taken += bytes
	p.waited += took
}

// fastEnough is false when others wait, and the client has been too slow.
func (p *pace) fastEnough() bool {
	if p == nil {
		return true
	}
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.waited < paceWindow {
		return true
	}
	slow := float64(p.taken) < sendFloor*p.waited.Seconds()
	p.waited, p.taken = 0, 0
	return !slow || !slices.ContainsFunc(p.budgets, (*budget).pressed)
}
