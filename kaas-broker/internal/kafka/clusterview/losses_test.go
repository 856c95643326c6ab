package clusterview_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/clusterview"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// follower is a view of one topic.
type follower struct {
	*clusterview.View
	current *assignment.Assignment
	head    assignment.Assignment
	topic   catalog.Topic
}

func newFollower() *follower {
	f := &follower{current: assignment.Empty(), head: assignment.Assignment{Brokers: brokers()}, topic: catalog.Topic{ID: uuid.UUID{1}}}
	f.View = clusterview.New(clusterview.Options{
		Node: self, Assignment: func() *assignment.Assignment { return f.current },
		Own: func(uuid.UUID, int32) (int32, bool) { return -1, false },
	})
	return f
}

// announce is the first half of applying an assignment.
func (f *follower) announce(rows ...assignment.Partition) *assignment.Assignment {
	a := assignment.With(f.head, []*assignment.Topic{{Name: "t", ID: f.topic.ID, State: assignment.Live, Partitions: rows}})
	f.Follow(a)
	return a
}

func TestWhenALeaderWasLost(t *testing.T) {
	type rows = []assignment.Partition
	const never = -1
	led, moving, retaken := row(other, other, 5), row(next, none, 5), row(other, none, 5)
	for name, c := range map[string]struct {
		steps         rows // two seconds apart
		want          int  // the step of the loss
		alone, elects bool // the last step is a new controller's
	}{
		"a move":                 {steps: rows{led, moving}, want: 1},
		"a reassignment":         {steps: rows{led, moving, row(self, none, 5)}, want: 1},
		"a long outage":          {steps: rows{led, moving, moving, moving, moving, moving}, want: 1},
		"a second move":          {steps: rows{led, moving, row(next, next, 6), row(other, none, 6)}, want: 3},
		"released here":          {steps: rows{row(other, self, 5), row(other, none, 5)}, want: 0},
		"retaken by its leader":  {steps: rows{led, led, retaken}, want: 2},
		"taken over":             {steps: rows{led, moving, row(next, next, 6)}, want: never},
		"a new partition":        {steps: rows{row(none, none, 0), row(other, none, 0)}, want: never},
		"a cold start":           {steps: rows{led, retaken}, want: never},
		"the previous process":   {steps: rows{row(self, self, 5)}, want: never},
		"a single broker":        {steps: rows{led, led, retaken}, alone: true, want: never},
		"a leader that renews":   {steps: rows{led, moving, led}, want: never},
		"a fence that is undone": {steps: rows{led, moving, led}, elects: true, want: 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFollower()
				if c.alone {
					f.head.Brokers = brokers()[1:2]
				}
				var got, want time.Time
				for i, step := range c.steps {
					if time.Sleep(2 * time.Second); i == c.want {
						want = time.Now()
					}
					if c.elects && i == len(c.steps)-1 {
						f.head.Epoch++
					}
					f.current = f.announce(step)
					got = f.Leader(&f.topic, 0).Lost
				}
				if !got.Equal(want) {
					t.Errorf("lost at %v, want %v", got, want)
				}
			})
		})
	}
}

func TestPartitionIsKnownAsSoonAsTheCatalogShowsIt(t *testing.T) {
	f := newFollower()
	var rows []assignment.Partition
	for partition := range int32(2) { // a new topic, then a new partition
		rows = append(rows, row(other, none, 0))
		a := f.announce(rows...)
		if got := f.Leader(&f.topic, partition); got != (api.Leadership{Leader: none, Assigned: other}) {
			t.Errorf("partition %d has %+v", partition, got)
		}
		f.current = a
	}
}
