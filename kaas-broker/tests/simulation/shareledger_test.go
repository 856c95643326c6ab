package simulation

import (
	"sync"
	"time"
)

const (
	shareLock = 3 * time.Second
	// replacedLeaderGrace is how long a leader may deliver on its last claim check.
	replacedLeaderGrace = time.Second
)

// job is a record. Its leader epoch tells it from a lost one that had the same offset.
type job struct {
	partition, epoch int32
	offset           int64
}

// tenure is a partition's leader, as DescribeTopicPartitions has named it.
type tenure struct {
	address string
	epoch   int32
}

// delivery is a record that a fetch has acquired.
type delivery struct {
	job
	count  int16
	leader tenure
	asked  time.Time // when the fetch was sent
}

// confirmation is the first successful response to an acceptance or rejection.
type confirmation struct {
	address string
	at      time.Time
}

// shareLedger checks deliveries against the responses that the workers of a share group got.
type shareLedger struct {
	run *run

	mu         sync.Mutex
	locked     map[job]delivery
	processed  map[job]bool // a worker has sent an acceptance or rejection
	accepted   map[job]bool // a worker has sent an acceptance
	confirmed  map[job]confirmation
	deliveries int
}

func newShareLedger(r *run) *shareLedger {
	return &shareLedger{run: r, locked: map[job]delivery{}, processed: map[job]bool{}, accepted: map[job]bool{}, confirmed: map[job]confirmation{}}
}

func (l *shareLedger) deliver(d delivery) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.deliveries++
	if c, found := l.confirmed[d.job]; found {
		if late := d.asked.Sub(c.at); late > replacedLeaderGrace || late >= 0 && c.address == d.leader.address {
			l.run.t.Errorf("%s: %s delivers %+v, %v after %s has confirmed it", l.run.cluster.Now(), d.leader.address, d.job, late, c.address)
		}
	}
	// A leader that loads the state again forgets its locks, and also the attempts that they count.
	if held := l.locked[d.job]; held.leader == d.leader && held.count < d.count && time.Since(held.asked) < shareLock {
		l.run.t.Errorf("%s: %s delivers %+v while it is locked", l.run.cluster.Now(), d.leader.address, d.job)
	}
	l.locked[d.job] = d
}

// unlock is called before a worker acknowledges a record or disconnects.
func (l *shareLedger) unlock(d delivery, processed bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.locked[d.job] == d {
		delete(l.locked, d.job)
	}
	if processed {
		l.processed[d.job] = true
	}
}

func (l *shareLedger) accept(d delivery) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.accepted[d.job] = true
}

func (l *shareLedger) confirm(d delivery) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, found := l.confirmed[d.job]; !found {
		l.confirmed[d.job] = confirmation{d.leader.address, time.Now()}
	}
}

func (l *shareLedger) isProcessed(j job) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.processed[j]
}
