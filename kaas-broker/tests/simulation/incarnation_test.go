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
	first := r.cluster.Process(1)
	first.Freeze(true)
	r.cluster.StartBroker(1)
	second := r.cluster.Process(1)
	r.createSteady()
	first.Freeze(false)
	select {
	case <-second.Ended():
	case <-time.After(time.Minute):
		t.Fatal("the process that registered first still runs")
	}
	if err := second.Stop(); !errors.Is(err, broker.ErrFenced) {
		t.Errorf("the process that registered first ended with %v", err)
	}
	time.Sleep(10 * time.Second)
	if !first.Lives() || first.Broker() == nil {
		t.Error("the process that registered last does not serve")
	}
}
