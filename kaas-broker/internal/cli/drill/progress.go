package drill

import (
	"cmp"
	"fmt"
	"sync"
	"time"
)

// operation is a kind of work that must keep succeeding. It is the label of a metric.
type operation string

const (
	opProduce     operation = "produce"
	opConsume     operation = "consume"
	opTransaction operation = "transaction"
	opCommit      operation = "commit"
	opCheck       operation = "check"
)

// stream is one sequence of an operation: that of a partition, or of a transactional producer.
type stream struct {
	operation operation
	index     int32
}

// progress knows when each stream of a topic has last succeeded. It is safe for concurrent use.
type progress struct {
	mu       sync.Mutex
	last     map[stream]time.Time
	failures map[stream]error // since the last success
	pause    time.Duration
}

func newProgress() *progress {
	return &progress{last: map[stream]time.Time{}, failures: map[stream]error{}}
}

// note records the result of an attempt. A stream begins with a success.
func (p *progress) note(s stream, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.failures[s] = err
	if err == nil {
		p.last[s] = time.Now()
	}
}

// waited records how long a producer has waited for an acknowledgement.
func (p *progress) waited(d time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pause = max(p.pause, d)
}

// takePause returns the longest wait since the last call.
func (p *progress) takePause() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	pause := p.pause
	p.pause = 0
	return pause
}

// since returns an error unless each stream has succeeded after a time. It prefers a stream that
// knows why it fails.
func (p *progress) since(t time.Time) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	var waiting error
	for s, last := range p.last {
		if last.After(t) {
			continue
		}
		if err := p.failures[s]; err != nil {
			return fmt.Errorf("%s: %w", s.operation, err)
		}
		waiting = cmp.Or(waiting, fmt.Errorf("%s: no response", s.operation))
	}
	return waiting
}

// stalls returns for each operation the time since the last success of its slowest stream.
func (p *progress) stalls() map[operation]time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	stalls := map[operation]time.Duration{}
	for s, last := range p.last {
		stalls[s.operation] = max(stalls[s.operation], time.Since(last))
	}
	return stalls
}
