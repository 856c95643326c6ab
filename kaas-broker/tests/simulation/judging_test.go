package simulation

import (
	"slices"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
)

// What acting on the history of faults may cost each partition, for each fault. A fault can hit the
// broker that has taken over from the standbys, which costs a failover.
const (
	extraUnserved = 10 * time.Second
	extraMoves    = 2
)

func TestSeveralFaults(t *testing.T) {
	seeds := uint64(1)
	if testtier.Long() {
		seeds = 60
	}
	bubble.Play(t, seeds, func(t *testing.T, seed uint64) {
		s := drawScenario(seed)
		t.Logf("separate cluster directory: %t\n%v\n%v", s.separateClusterDir, s.episodes, s.operations)
		judging, reporting := s.play(t, seed, "standby"), s.play(t, seed, "report")
		if judging.unserved > reporting.unserved+time.Duration(len(s.episodes))*extraUnserved {
			t.Error("judging has served clients less than only reporting")
		}
		if judging.moves > reporting.moves+len(s.episodes)*extraMoves*scenarioWidth {
			t.Error("judging has moved too many partitions")
		}
	})
}

// TestSeveralSharedFaults gives the drawn faults of mounts to all brokers.
func TestSeveralSharedFaults(t *testing.T) {
	testtier.Nightly(t)
	bubble.Play(t, 30, func(t *testing.T, seed uint64) {
		s := drawScenario(seed)
		s.episodes = slices.DeleteFunc(s.episodes, func(e episode) bool { return !slices.Contains(mountKinds, e.kind) })
		for i := range s.episodes {
			s.episodes[i].nodes = everyBroker
		}
		t.Logf("separate cluster directory: %t\n%v\n%v", s.separateClusterDir, s.episodes, s.operations)
		if r := s.play(t, seed, "standby"); r.blamed || r.moves > 0 && len(s.operations) == 0 {
			t.Error("faults of all brokers have changed their roles")
		}
	})
}

func TestPastPausesDoNotDelayAFailover(t *testing.T) {
	bubble.Play(t, 1, func(t *testing.T, seed uint64) {
		const second = time.Second
		third := 1 + int(seed%3)
		r := scenario{length: 85 * second, separateClusterDir: seed%2 == 0, episodes: []episode{
			{kind: pauses, nodes: []int{third%3 + 1, (third+1)%3 + 1}, length: 40 * second, on: 1700 * time.Millisecond, period: 4 * second},
			{kind: mountEROFS, nodes: []int{third}, volume: testcluster.Data, begin: 45 * second, length: 35 * second},
		}}.play(t, seed, "standby")
		if r.longestWait > 15*second {
			t.Errorf("the failover took %v", r.longestWait)
		}
	})
}

// The two brokers that come first in an election can still rename files, and so claim the role.
func TestBrokersThatCannotWriteLetAnotherBeElected(t *testing.T) {
	bubble.Play(t, 3, func(t *testing.T, seed uint64) {
		scenario{length: 45 * time.Second, episodes: []episode{
			{kind: mountWrites, nodes: []int{1, 2}, volume: testcluster.Data, length: 40 * time.Second},
			{kind: pauses, nodes: []int{1 + int(seed%3)}, length: 5 * time.Second},
		}}.play(t, seed, "report")
	})
}

// The seeds take turns: pauses or a failing network, and then new brokers or a rolling restart.
func TestNewBrokersAfterASharedFaultMakeNoStandby(t *testing.T) {
	bubble.Play(t, 4, func(t *testing.T, seed uint64) {
		const second = time.Second
		s := scenario{
			length:     75 * second,
			episodes:   []episode{{kind: pauses, nodes: everyBroker, length: 28 * second, on: 3 * second, period: 7 * second}},
			operations: []plannedOperation{{30 * second, "join", 4}, {33 * second, "join", 5}},
		}
		if seed%2 == 0 {
			s.operations = []plannedOperation{{30 * second, "restart", 3}, {35 * second, "restart", 2}}
		}
		if (seed-1)%4 >= 2 {
			s.episodes = nil
			for _, peer := range everyBroker {
				s.episodes = append(s.episodes, episode{
					kind: linkDown, nodes: everyBroker, peer: peer, length: 30 * second, on: 1900 * time.Millisecond, period: 3 * second,
				})
			}
		}
		r := s.play(t, seed, "standby")
		if r.blamed {
			t.Error("a broker was a standby")
		}
	})
}

func TestSharedErrorsOfAnExtraVolumeMoveNothing(t *testing.T) {
	expectNoChange(t, episode{kind: mountEIO, volume: volumes[1], on: 3 * time.Second, period: 10 * time.Second})
}

func TestSharedLackOfCPUCausesNoElection(t *testing.T) { expectNoChange(t, episode{kind: lacksCPU}) }

// expectNoChange gives all brokers a fault for 90 s.
func expectNoChange(t *testing.T, e episode) {
	e.nodes, e.length = everyBroker, 90*time.Second
	bubble.Play(t, 1, func(t *testing.T, seed uint64) {
		r := scenario{length: e.length + 30*time.Second, episodes: []episode{e}}.play(t, seed, "standby")
		if r.blamed || r.moves > 0 || r.elections > 0 {
			t.Error("a fault of all brokers has changed their roles")
		}
	})
}
