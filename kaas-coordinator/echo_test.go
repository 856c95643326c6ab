package coordinator_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
)

// receiver notes the changes that it takes, as KIND OFFSET.
type receiver struct {
	mu          sync.Mutex
	destination uuid.UUID
	failing     bool
	taken       []string
}

func (r *receiver) Destination() uuid.UUID {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.destination
}

func (r *receiver) Send(_ context.Context, changes []coordinator.OffsetChange) []coordinator.OffsetChange {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.failing {
		return changes
	}
	for _, c := range changes {
		r.taken = append(r.taken, fmt.Sprint([]string{"removed ", "group ", "offset "}[c.Kind], c.Committed.Offset))
	}
	return nil
}

func (r *receiver) set(destination byte, failing bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.destination, r.failing = uuid.UUID{destination}, failing
}

func TestEcho(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, volume := &receiver{}, prepared(t)
		expect := func(when string, want ...string) {
			t.Helper()
			time.Sleep(3 * time.Second)
			r.mu.Lock()
			defer r.mu.Unlock()
			if !slices.Equal(r.taken, want) {
				t.Errorf("%s: got %q, want %q", when, r.taken, want)
			}
			r.taken = nil
		}
		p := start(t, volume, coordinator.Options{Echo: r}, "billing")
		commit := func(position int64) { must.Succeed(t, p.commit("billing", commitOf("orders", 0, position))) }
		commit(1)
		expect("without a destination")
		r.set(1, false)
		expect("with the first one", "offset 1")
		r.set(1, true)
		for position := range int64(5) {
			commit(position)
			time.Sleep(time.Second)
		}
		r.set(1, false)
		expect("after failures", "offset 4")
		time.Sleep(time.Hour)
		expect("after an hour", "offset 4")

		r.set(1, true)
		must.Succeed(t, p.Delete(t.Context(), "billing"))
		commit(5)
		time.Sleep(2 * time.Second) // a round may have read the offset between the two
		r.set(1, false)
		expect("after the group was deleted and created again", "group 0", "offset 5")
		r.set(2, false)
		expect("with another destination", "offset 5")
		p.stop()
		p = start(t, volume, coordinator.Options{Echo: r}, "billing")
		expect("after a load", "offset 5")
		must.Succeed(t, p.Delete(t.Context(), "billing"))
		expect("after the deletion", "removed 0", "group 0")
	})
}

func TestFullEchoOfManyGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &receiver{}
		p := start(t, prepared(t), coordinator.Options{Echo: r, Slots: 1}, "a")
		for id := range 10 {
			p.commitPartitions(fmt.Sprint(id), standalone(), 1000, 1)
		}
		time.Sleep(1500 * time.Millisecond) // discards the changes
		r.set(1, true)
		time.Sleep(time.Second)
		r.set(1, false)
		time.Sleep(time.Second)
		if p.stop(); len(r.taken) != 10_000 {
			t.Errorf("%d of 10,000 offsets were sent", len(r.taken))
		}
	})
}
