package coordinator_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

func TestHeldFetchWakesWhenTheBlockEnds(t *testing.T) {
	const (
		id    = "readers"
		event = 1234 * time.Millisecond
		lease = 10 * time.Second
	)
	topicID, number := uuid.UUID{1}, slot.Of(id, slot.DefaultCount)
	for name, c := range map[string]struct {
		age  time.Duration // of the block when the Fetch arrives
		end  func(*testing.T, *process)
		took time.Duration
		err  error
	}{
		"released":      {0, func(t *testing.T, p *process) { must.Succeed(t, p.EvictMembers(t.Context(), number, "t", topicID)) }, event, nil},
		"group deleted": {0, func(t *testing.T, p *process) { must.Succeed(t, p.Delete(t.Context(), id)) }, event, nil},
		"slot closed":   {0, func(_ *testing.T, p *process) { p.stop() }, event, coordinator.ErrNotCoordinator},
		"expired":       {lease - event, func(*testing.T, *process) {}, event, nil},
		"still blocked": {0, func(*testing.T, *process) {}, 3 * time.Second, coordinator.ErrLoading},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := start(t, prepared(t), coordinator.Options{}, id)
				committed := commitOf("t", 0, 7)
				committed.TopicID = topicID
				must.Succeed(t, p.commit(id, committed))
				_, err := p.BlockJoins(t.Context(), number, "t", topicID)
				must.Succeed(t, err)
				time.Sleep(c.age)
				began, took := time.Now(), make(chan time.Duration)
				go func() {
					_, err = p.Fetch(t.Context(), id, coordinator.FetchRequest{Partitions: []offset.Partition{at("t", 0)}})
					took <- time.Since(began)
				}()
				time.Sleep(event)
				c.end(t, p)
				if got := <-took; got != c.took {
					t.Errorf("answered after %v, want %v", got, c.took)
				}
				wants(t, err, c.err)
			})
		})
	}
}

func TestSlotChangedFollowsEachChangeOfStatus(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls atomic.Int64
		p := start(t, prepared(t), coordinator.Options{SlotChanged: func() { calls.Add(1) }}, "readers")
		synctest.Wait()
		if got := calls.Swap(0); got != 2 {
			t.Errorf("%d calls for a slot that was loaded and is served, want 2", got)
		}
		p.stop()
		if calls.Load() == 0 {
			t.Error("no call for a slot that is no longer served")
		}
	})
}
