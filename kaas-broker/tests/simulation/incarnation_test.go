package simulation

import (
	"errors"
	"testing"
	"time"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
)

// Of two processes with one node id, the one that registers last wins, even if it started first.
func TestLastRegistrationWins(t *testing.T) { bubble.Play(t, 1, playLastRegistration) }

func playLastRegistration(t *testing.T, seed uint64) {
	r := &run{t: t, seed: seed, cluster: New(t, seed, 3)}
	defer r.cluster.End()
	first := r.cluster.process(1)
	first.freeze(true)
	r.cluster.start(1)
	second := r.cluster.process(1)
	r.createSteady()
	first.freeze(false)
	select {
	case <-second.ended:
	case <-time.After(time.Minute):
		t.Fatal("the process that registered first still runs")
	}
	if !errors.Is(second.err, broker.ErrSameNode) {
		t.Errorf("the process that registered first ended with %v", second.err)
	}
	time.Sleep(10 * time.Second)
	if !first.lives() || first.broker.Load() == nil {
		t.Error("the process that registered last does not serve")
	}
}
