package simulation

import (
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
)

// TestCluster plays seeds (package bubble says how many).
func TestCluster(t *testing.T) {
	testtier.Nightly(t)
	bubble.Play(t, 20, playSeed)
}

func playSeed(t *testing.T, seed uint64) {
	brokers := 3 + int(seed%3)*2
	schedule := NewSchedule(seed, brokers, 20*time.Second)
	if hasSeparateClusterDir(seed) {
		onClusterDir(schedule)
	}
	began := time.Now()
	r := play(t, seed, brokers, schedule)
	if t.Failed() {
		t.Logf("seed %d, %d brokers\n%v\n\n%s", seed, brokers, schedule, r.cluster.History())
	}
	t.Logf("seed %d: %d brokers, %v, %v, %s, %d stranded records, %v of virtual time",
		seed, brokers, r.counts, r.cluster.JournalUse(), r.cluster.operator.outcome(), r.records.stranded, time.Since(began))
}
