package broker_test

import (
	"errors"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
)

// expectReadyDuring samples the answer of /readyz while the brokers open the partitions that an
// event gives them. Nobody has asked before, so the answer must not depend on earlier probes.
func (f *fixture) expectReadyDuring(event func(), nodes ...*node) {
	f.t.Helper()
	f.blocked.Go(event)
	const interval = 50 * time.Millisecond
	var opening, withoutEndpoint time.Duration
	var failure error
	for range 15 * time.Second / interval {
		time.Sleep(interval)
		ready := 0
		for _, n := range nodes {
			if n.Report().PartitionsRecovering > 0 {
				opening += interval
			}
			if err := n.Ready(); err != nil {
				failure = err
			} else {
				ready++
			}
		}
		if ready == 0 {
			withoutEndpoint += interval
		}
	}
	if opening == 0 {
		f.t.Error("no sample has seen a broker open partitions")
	}
	if failure != nil {
		f.t.Errorf("a broker was not ready: %v; for %v, none was", failure, withoutEndpoint)
	}
}

func TestBrokersStayReadyWhileATopicIsCreated(t *testing.T) {
	testtier.NightlyWithRace(t)
	testtier.Change(t)
	playCluster(t, 3, nil, func(f *fixture) {
		f.limitCalls(3000)
		f.expectReadyDuring(func() {
			if err := f.nodes[0].CreateTopic(f.t.Context(), "wide", 900, nil); err != nil {
				f.t.Error(err)
			}
		}, f.nodes...)
	})
}

func TestBrokersStayReadyWhileOneLeaves(t *testing.T) {
	testtier.NightlyWithRace(t)
	for name, test := range map[string]struct{ controller, killed bool }{
		"a broker stops": {}, "the controller stops": {controller: true},
		"a broker is killed": {killed: true}, "the controller is killed": {controller: true, killed: true},
	} {
		t.Run(name, func(t *testing.T) {
			playCluster(t, 3, nil, func(f *fixture) {
				must.Succeed(f.t, f.nodes[0].CreateTopic(f.t.Context(), "wide", 60, nil))
				leaving, others := f.roles()
				if !test.controller {
					leaving = others[0]
				}
				f.limitCalls(1000)
				event := leaving.process.Terminate
				if test.killed {
					event = func() { leaving.process.Kill() }
				}
				f.expectReadyDuring(event, without(f.nodes, leaving)...)
			})
		})
	}
}

// A rolling restart goes on to the next broker when this one is ready.
func TestRestartedBrokerIsReadyOnceItServes(t *testing.T) {
	playCluster(t, 1, nil, func(f *fixture) {
		f.shutDown(f.nodes[0], func() {})
		f.limitCalls(200)
		restarted := f.startAgain(f.nodes[0])
		err := errors.New("it has not been asked")
		for began := time.Now(); err != nil && time.Since(began) < time.Minute; time.Sleep(10 * time.Millisecond) {
			if err = restarted.Ready(); err == nil {
				f.expectLed(restarted)
			}
		}
		must.Succeed(f.t, err)
	})
}
