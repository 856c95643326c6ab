package active_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/internal/testtier"
)

// While the brokers stay the same, no slot moves: not for new or deleted topics, reassignments or
// a new controller.
func TestSlotsStayWhileBrokersDo(t *testing.T) {
	testtier.Change(t)
	testtier.NightlyWithRace(t)
	play(t, 0, 3, func(t *testing.T, w *world) {
		time.Sleep(10 * time.Second)
		before := w.assignments.Current().Slots
		random := rand.New(rand.NewPCG(1, 1))
		var topics []uuid.UUID
		for step := range 100 {
			switch choice := random.IntN(10); {
			case choice < 5 || len(topics) == 0:
				topics = append(topics, w.addTopic(fmt.Sprint("topic-", step), 1+random.IntN(4)))
			case choice < 8:
				at := random.IntN(len(topics))
				w.assignments.Tell(func(d *assignment.Draft) { d.Remove(topics[at]) })
				topics = slices.Delete(topics, at, at+1)
			case choice < 9:
				if err := w.present().Assign(t.Context(), map[assignment.Key]int32{{Topic: topics[0]}: random.Int32N(3)}); err != nil {
					t.Fatal(err)
				}
			default:
				w.startTerm(active.Options{})
			}
			time.Sleep(6 * time.Second)
			if now := w.assignments.Current().Slots; !slices.Equal(now, before) {
				t.Fatalf("step %d: the slots are\n%+v, and were\n%+v", step, now, before)
			}
		}
		w.start(7, 1)
		time.Sleep(10 * time.Second)
		if !slices.ContainsFunc(w.assignments.Current().Slots, func(s assignment.Partition) bool { return s.Leader == 7 }) {
			t.Error("a new broker got no slot")
		}
	})
}
