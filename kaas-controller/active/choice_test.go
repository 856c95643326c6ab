package active_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// TestAssign: a partition stays where an administrator has put it, though that makes the cluster
// uneven, until that broker dies.
func TestAssign(t *testing.T) {
	play(t, 1, 3, func(t *testing.T, w *world) {
		id := uuid.NewSHA1(uuid.NameSpaceDNS, []byte("topic-0"))
		wanted := map[assignment.Key]int32{}
		for p := range int32(3) {
			wanted[assignment.Key{Topic: id, Partition: p}] = 2
		}
		assigned := func() (count int) {
			for key := range wanted {
				if rows(w.assignments.Current())[key].Assigned == 2 {
					count++
				}
			}
			return count
		}
		if err := w.present().Assign(t.Context(), wanted); err != nil {
			t.Fatal(err)
		}
		if assigned() != 3 {
			t.Error("Assign returns before the assignment says it")
		}
		w.settle(time.Second)
		w.startTerm(active.Options{})
		time.Sleep(30 * time.Second)
		if assigned() != 3 {
			t.Errorf("%d of 3 partitions have stayed", assigned())
		}
		moved := 0
		for key := range wanted {
			for _, move := range w.present().Moves(key) {
				if move.To == 2 && move.Reason == "an administrator chose broker 2" {
					moved++
				}
			}
		}
		if moved != 2 { // the third was there already
			t.Errorf("%d moves have that reason", moved)
		}
		w.broker(2).kill()
		time.Sleep(4 * time.Second)
		w.settle(time.Second)
		w.start(2, 2)
		time.Sleep(30 * time.Second)
		w.settle(time.Second)
		w.expectEven()
	})
}

func TestAssignWithoutActiveController(t *testing.T) {
	play(t, 1, 2, func(t *testing.T, w *world) {
		w.endTerm()
		if err := w.present().Assign(t.Context(), nil); !errors.Is(err, active.ErrEnded) {
			t.Errorf("after the end: %v", err)
		}
		w.startTerm(active.Options{})
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		if err := w.present().Assign(ended, map[assignment.Key]int32{{Partition: 0}: 99}); err != nil && !errors.Is(err, context.Canceled) {
			t.Errorf("a client that has left: %v", err)
		}
	})
}

func TestQuorum(t *testing.T) {
	play(t, 1, 3, func(t *testing.T, w *world) {
		w.broker(2).kill()
		time.Sleep(5 * time.Second)
		q := w.present().Quorum()
		if q.Leader != 0 || q.Decided != w.assignments.Current().Version || len(q.Followers) != 2 {
			t.Fatalf("%+v", q)
		}
		for i, f := range q.Followers {
			if f.Node != int32(i) || f.Applied != q.Decided || time.Since(f.Heard) > 2*time.Second {
				t.Errorf("%+v, want %+v", f, q.Decided)
			}
		}
	})
}
