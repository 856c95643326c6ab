package coordinator_test

import (
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
)

func TestStaticMemberInheritsNoOtherTopic(t *testing.T) {
	for name, failovers := range map[string]int{"no failover": 0, "one failover": 1, "two failovers": 2} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, disk := t.Context(), prepared(t)
				options, _ := withConsumers(partitionCounts{"t": 2, "other": 2})
				p := start(t, disk, options, "g")
				replaceWithClassicMember(t, p)
				for range failovers {
					p = start(t, disk, options, "g")
				}
				joined, err := p.Join(ctx, "g", joining("instance"))
				must.Succeed(t, err)
				synced, err := p.Sync(ctx, "g", group.SyncRequest{
					Identity:    group.Identity{MemberID: joined.MemberID, Generation: joined.Generation},
					Assignments: []group.Assignment{{MemberID: joined.MemberID, Data: []byte("new")}},
				})
				if err != nil || string(synced.Assignment) != "new" {
					t.Errorf("assignment %q, %v; want that of a new rebalance", synced.Assignment, err)
				}
			})
		})
	}
}

// An upgrade before the rebalance adopts the assignments that the downgrade has stored.
func TestStaticMemberHoldsNoOtherTopicAfterAnUpgrade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		options, _ := withConsumers(partitionCounts{"t": 2, "other": 2})
		p := start(t, prepared(t), options, "g")
		replaceWithClassicMember(t, p)
		heartbeat := (&reader{id: "y"}).heartbeat()
		heartbeat.Topics = []string{"other"}
		if result, err := p.ConsumerHeartbeat(t.Context(), "g", heartbeat); err != nil || len(result.Assignment) != 1 {
			t.Errorf("the only subscriber of the other topic was assigned %v: %v", result.Assignment, err)
		}
	})
}

// replaceWithClassicMember downgrades a group whose static member had a second topic.
func replaceWithClassicMember(t *testing.T, p *process) {
	t.Helper()
	heartbeat := (&reader{id: "x"}).heartbeat()
	heartbeat.InstanceID, heartbeat.Topics = new("instance"), []string{"other", "t"}
	result, err := p.ConsumerHeartbeat(t.Context(), "g", heartbeat)
	if err != nil || len(result.Assignment) != 2 {
		t.Fatalf("the predecessor was assigned %v: %v", result.Assignment, err)
	}
	_, err = p.Join(t.Context(), "g", joining("instance"))
	must.Succeed(t, err)
}
