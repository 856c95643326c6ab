package broker_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func (n *node) lists(text string) bool {
	return slices.ContainsFunc(n.parts.Observed.Problems.List(), func(p declare.Problem) bool { return strings.Contains(p.Message, text) })
}

func TestBrokerThatKeepsFreezingIsListedBetweenTheFreezes(t *testing.T) {
	playCluster(t, 3, nil, func(f *fixture) {
		_, others := f.roles()
		sick := others[0]
		for round := 1; round <= 4; round++ {
			f.cutOff(sick)
			time.Sleep(5 * time.Second)
			for _, other := range without(f.nodes, sick) {
				f.mend(sick, other)
			}
			time.Sleep(20 * time.Second)
			if listed := sick.lists("this broker keeps freezing"); listed != (round >= 3) {
				f.t.Errorf("after freeze %d: %+v", round, sick.parts.Observed.Problems.List())
			}
		}
		time.Sleep(35 * time.Second)
		if listed := sick.parts.Observed.Problems.List(); len(listed) > 0 {
			f.t.Errorf("after the recovery: %+v", listed)
		}
	})
}

func TestResumedBrokerDoesNotListThePartitionsThatOthersServe(t *testing.T) {
	playCluster(t, 3, nil, func(f *fixture) {
		controller, others := f.roles()
		resumed, led := others[0], others[0].parts.Partitions.Leading()
		// It meets the new leaders' claims before it gets the new assignment.
		f.block(15*time.Second, func(op vfs.Op) bool { return strings.Contains(op.Path+"/", "__cluster/") }, resumed)
		f.cutOff(resumed)
		time.Sleep(10 * time.Second)
		f.expectLed(controller, others[1])
		if err := led[0].Partition.Confirm(f.t.Context(), time.Now()); !errors.Is(err, storage.ErrFenced) {
			f.t.Fatalf("the claim check: %v", err)
		}
		synctest.Wait()
		if resumed.lists("is not served") {
			f.t.Errorf("%+v", resumed.parts.Observed.Problems.List())
		}
	})
}
