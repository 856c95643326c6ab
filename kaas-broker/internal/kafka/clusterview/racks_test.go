package clusterview_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/clusterview"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// rackCluster has one topic. Brokers 1 and 2 are in the racks a and b, and broker 3 is in none.
type rackCluster struct {
	*clusterview.LeaderRacks
	t       *testing.T
	brokers []assignment.Broker
}

// newRackCluster returns when two partitions are stable in a and b.
func newRackCluster(t *testing.T) *rackCluster {
	c := &rackCluster{LeaderRacks: clusterview.NewLeaderRacks(), t: t}
	for i, rack := range []string{"a", "b", ""} {
		c.brokers = append(c.brokers, assignment.Broker{ID: int32(i + 1), Rack: rack, State: assignment.Alive})
	}
	c.lead(1, 2)
	c.expectAfter(0, "ab", false)
	c.expectAfter(5*time.Minute, "ab", true)
	return c
}

// lead sets the leaders. All partitions are assigned to broker 1.
func (c *rackCluster) lead(leaders ...int32) {
	topic := &assignment.Topic{ID: uuid.UUID{1}, State: assignment.Live}
	for _, leader := range leaders {
		topic.Partitions = append(topic.Partitions, assignment.Partition{Leader: leader, Assigned: 1})
	}
	c.Apply(assignment.With(assignment.Assignment{Brokers: slices.Clone(c.brokers)}, []*assignment.Topic{topic}))
}

func (c *rackCluster) expectAfter(d time.Duration, want string, stable bool) {
	c.t.Helper()
	time.Sleep(d)
	racks, got := c.Current(), ""
	for _, rack := range racks.Leaders[uuid.UUID{1}] {
		if rack < 0 {
			got += "-"
		} else {
			got += racks.Names[rack]
		}
	}
	if got != want || racks.Stable != stable {
		c.t.Fatalf("racks %q and stable %t, want %q and %t", got, racks.Stable, want, stable)
	}
}

func TestRacksWaitAfterEachChangeOfBrokers(t *testing.T) {
	for name, change := range map[string]func(*rackCluster){
		"fenced":    func(c *rackCluster) { c.brokers[0].State = assignment.Fenced },
		"stopping":  func(c *rackCluster) { c.brokers[0].State = assignment.Draining },
		"drained":   func(c *rackCluster) { c.brokers[0].Standby = assignment.Drained },
		"restarted": func(c *rackCluster) { c.brokers[0].Incarnation++ },
		"removed":   func(c *rackCluster) { c.brokers = c.brokers[1:] },
		"added":     func(c *rackCluster) { c.brokers = append(c.brokers, assignment.Broker{ID: 4}) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newRackCluster(t)
				change(c)
				c.lead(2, 2)
				c.expectAfter(5*time.Minute-time.Second, "ab", false)
				c.expectAfter(time.Second, "bb", true)
			})
		})
	}
}

func TestRacksFollowMovesOnceInFiveMinutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newRackCluster(t)
		before := c.Current()
		if c.lead(1, assignment.NoBroker); c.Current() != before {
			t.Error("a partition without a leader has changed the snapshot")
		}
		c.lead(2, 2)
		c.expectAfter(0, "bb", true)
		c.lead(2, 1, 2, 3, assignment.NoBroker)
		c.expectAfter(5*time.Minute-time.Second, "bbb-a", true)
		c.expectAfter(time.Second, "bab-a", true)
		c.Apply(assignment.With(assignment.Assignment{Brokers: c.brokers}, nil))
		c.expectAfter(0, "", true)
		if got := before.Leaders[uuid.UUID{1}]; !slices.Equal(got, []int32{0, 1}) {
			t.Errorf("an old snapshot has changed to %v", got)
		}
	})
}
