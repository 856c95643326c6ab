package simulation

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
)

// TestSickSets gives any set of brokers the same fault, on any set of their volumes or links.
func TestSickSets(t *testing.T) {
	testtier.Nightly(t)
	bubble.Play(t, uint64(len(intermittent)-1), playSickSet)
}

func playSickSet(t *testing.T, seed uint64) {
	const length = 5 * time.Minute
	random := rand.New(rand.NewPCG(seed, 7))
	kind := intermittent[(seed-1)%uint64(len(intermittent)-1)] // the last one needs an administrator
	s := startService(t, seed, random.IntN(2) == 0)
	defer s.cluster.End()
	set := drawSet(random, s)
	ofLinks, ofMounts := strings.Contains(kind.name, "reach"), strings.Contains(kind.name, "mount")
	everywhere := len(set.nodes) == s.cluster.Size()

	before := s.topic().Partitions
	s.countFrom(time.Now().Add(gracePeriod))
	heal := set.begin(func(*sickness) fault { return set.fault(kind.fault, ofMounts) })
	time.Sleep(length)
	after := s.topic().Partitions
	heal()
	s.cluster.Revive()
	s.stop()

	client, share := s.leastServed(length - gracePeriod)
	switch {
	case everywhere && ofMounts:
		for i, p := range after {
			if p.Assigned != before[i].Assigned {
				t.Errorf("all brokers have the fault, but partition %d has moved: %+v", i, p.Moved)
			}
		}
	case everywhere, ofLinks && len(set.nodes) > 1: // no broker may be better
	case share < minAvailability:
		t.Errorf("%q was served %.1f %% of the time", client, 100*share)
	}
	s.judge(s.records)
	if t.Failed() {
		t.Log(s.cluster.History())
	}
	t.Logf("seed %d: %s: brokers %v, volumes %v, for %v of every %v; served %.1f %%", seed, kind.name, set.nodes, set.volumes, set.on, set.period, 100*share)
}

// sickSet is a sickness of several brokers and volumes at the same times.
type sickSet struct {
	*sickness
	nodes   []int
	volumes []string
}

func drawSet(random *rand.Rand, of *service) sickSet {
	set := sickSet{sickness: drawSickness(random, of)}
	set.nodes = append([]int{set.node}, set.peers[:random.IntN(len(set.peers)+1)]...)
	set.volumes = []string{set.volume}
	for _, name := range volumes {
		if random.IntN(3) == 0 && of.cluster.Volume(name) != of.cluster.Volume(set.volume) {
			set.volumes = append(set.volumes, name)
		}
	}
	// From 1 s to 64 s, with as many periods in each doubling.
	set.period = (randomDuration(random, time.Second, 2*time.Second) << random.IntN(6)).Round(100 * time.Millisecond)
	set.on = set.period * time.Duration(1+random.IntN(9)) / 10
	return set
}

func (set sickSet) fault(newFault func(*sickness) fault, perVolume bool) fault {
	var all []fault
	for _, node := range set.nodes {
		for i, volume := range set.volumes {
			one := *set.sickness
			one.node, one.volume = node, volume
			one.peers = slices.DeleteFunc(append(slices.Clone(set.peers), set.node), func(other int) bool { return other == node })
			if perVolume || i == 0 {
				all = append(all, newFault(&one))
			}
		}
	}
	return testcluster.All(all...)
}
