package cluster

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/ledger"
)

// timedLedger also measures how long each partition goes without an acknowledgement.
type timedLedger struct {
	*ledger.Ledger
	mu      sync.Mutex
	acks    [partitions]int
	last    [partitions]time.Time
	longest [partitions]time.Duration // since mark
}

func newLedger(t *testing.T, topic string) *timedLedger {
	return &timedLedger{Ledger: ledger.New(topic, t.Errorf)}
}

func (l *timedLedger) acknowledged(partition int32, offset int64, s ledger.Stamp) {
	l.Acknowledge(partition, offset, s)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.acks[partition]++
	l.longest[partition], l.last[partition] = max(l.longest[partition], time.Since(l.last[partition])), time.Now()
}

func (l *timedLedger) count(partition int32) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.acks[partition]
}

// mark begins a measurement.
func (l *timedLedger) mark() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for partition := range l.longest {
		l.longest[partition], l.last[partition] = 0, time.Now()
	}
}

// outages returns the longest outage since mark of the median partition and of the worst one.
func (l *timedLedger) outages() (median, longest time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	sorted := slices.Sorted(slices.Values(l.longest[:]))
	return sorted[len(sorted)/2].Round(time.Millisecond), sorted[len(sorted)-1].Round(time.Millisecond)
}
