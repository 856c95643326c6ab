package coordinator_test

import (
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
)

func TestAbandonedCommitLowersNoOffset(t *testing.T) {
	for _, kind := range []string{"member", "standalone", "transaction"} {
		for _, gone := range []bool{true, false} {
			synctest.Test(t, func(t *testing.T) {
				p, _ := transacting(t, "g", "tx")
				who, producer, abandoned := standalone(), p.register("tx"), func() bool { return gone }
				p.begin("tx", "g", producer, partitionOf("t", 0))
				must.Succeed(t, p.commit("g", commitOf("t", 0, 9)))
				must.Succeed(t, p.stageAs("tx", "g", producer, commitOf("t", 1, 9)))
				must.Succeed(t, p.commit("g", commitOf("t", 2, 1)))
				if kind == "member" {
					who = p.lone("g", "")
				}
				late := []coordinator.CommitOffset{commitOf("t", 0, 5), commitOf("t", 1, 5), commitOf("t", 2, 5), commitOf("t", 3, 5)}
				var results []error
				var err error
				if kind == "transaction" {
					results, err = p.StageOffsets(t.Context(), "g",
						coordinator.StageRequest{TransactionalID: "tx", Producer: producer, Identity: who, Offsets: late, Abandoned: abandoned})
				} else {
					results, err = p.Commit(t.Context(), "g", coordinator.CommitRequest{Identity: who, Offsets: late, Abandoned: abandoned})
				}
				must.Succeed(t, err)
				must.Succeed(t, p.EndTransaction(t.Context(), "tx", producer, true))
				synctest.Wait()
				for i, o := range late {
					want, refusal := o.Offset, error(nil)
					if gone && i < 2 {
						want, refusal = 9, group.ErrNotAvailable
					}
					wants(t, results[i], refusal)
					if got := p.fetch("g", o.Partition).Offset; got != want {
						t.Errorf("%s, gone %t: partition %d is at %d, want %d", kind, gone, i, got, want)
					}
				}
			})
		}
	}
}
