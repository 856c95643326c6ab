package clusterview

import (
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/placement"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

const (
	// startTime is how long after its first assignment a broker may be part of a cold start.
	startTime = 3 * time.Second
	// lossRetention outlasts any handler that still reads the assignment before a new leader's.
	lossRetention = 5 * time.Second
)

// losses records when this broker saw partitions lose their leaders. See api.Leadership.Lost.
type losses struct {
	started time.Time   // only Follow uses it
	revived atomic.Bool // some loss was seen under an earlier controller

	mu sync.Mutex
	of map[assignment.Key]loss
}

type loss struct {
	epoch int32              // of the leadership that has ended
	in    assignment.Version // when it was seen
	at    time.Time
}

// Follow must be called with each assignment in turn, before the catalog or Options.Assignment
// shows it.
func (v *View) Follow(next *assignment.Assignment) {
	before := v.options.Assignment()
	if v.incoming.Swap(next) == nil {
		v.losses.started = time.Now()
	}
	starting := time.Since(v.losses.started) < startTime
	for was, t := range affected(before, next) {
		if was == nil || t == nil || t.State != assignment.Live || was.State != assignment.Live {
			continue
		}
		for i := range min(len(t.Partitions), len(was.Partitions)) {
			row, former := &t.Partitions[i], was.Partitions[i].Leader
			if !isLive(next, row.Leader) && isLive(before, former) && (!starting || row.Assigned != former) {
				v.losses.note(next, assignment.Key{Topic: t.ID, Partition: int32(i)}, row.Epoch)
			}
		}
	}
	v.losses.prune(next)
}

func isLive(a *assignment.Assignment, node int32) bool {
	b, known := a.Broker(node)
	return known && b.State != assignment.Fenced
}

// note keeps the first time for each epoch.
func (l *losses) note(a *assignment.Assignment, k assignment.Key, epoch int32) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if last, known := l.of[k]; len(a.Brokers) > 1 && (!known || last.epoch < epoch) {
		l.of[k] = loss{epoch, a.Version, time.Now()}
	}
}

func (l *losses) prune(a *assignment.Assignment) {
	l.mu.Lock()
	defer l.mu.Unlock()
	revived := false
	maps.DeleteFunc(l.of, func(k assignment.Key, last loss) bool {
		row, exists := placement.Row(a, k)
		revived = revived || exists && row.Epoch == last.epoch && last.in.Epoch < a.Epoch
		return !exists || row.Epoch > last.epoch && time.Since(last.at) > lossRetention
	})
	l.revived.Store(revived)
}

// when returns api.Leadership.Lost. A partition with a leader usually takes no lock.
func (l *losses) when(a *assignment.Assignment, k assignment.Key, led api.Leadership) time.Time {
	if led.Leader != api.NoBroker && !l.revived.Load() {
		return time.Time{}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if last := l.of[k]; last.epoch == led.Epoch && (led.Leader == api.NoBroker || last.in.Epoch < a.Epoch) {
		return last.at
	}
	return time.Time{}
}
