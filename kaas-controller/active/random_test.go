package active_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/internal/testtier"
)

// TestRandomSchedules injects broker faults and replaces controllers at random, and then ends all
// faults. KAAS_SEED plays one schedule.
func TestRandomSchedules(t *testing.T) {
	from, to := uint64(0), uint64(30)
	if testtier.Short() {
		to = 4
	}
	if seed, err := strconv.ParseUint(os.Getenv("KAAS_SEED"), 10, 64); err == nil {
		from, to = seed, seed+1
	}
	for seed := from; seed < to; seed++ {
		t.Run(fmt.Sprintf("KAAS_SEED=%d", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, 3, 4)
				defer w.end()
				s := schedule{world: w, Rand: rand.New(rand.NewPCG(seed, 0))}
				for i := range 25 {
					s.event(i)
					s.watch(time.Duration(s.IntN(5000)) * time.Millisecond)
				}
				s.mend()
				time.Sleep(30 * time.Second)
				w.settle(0)
				w.expectEven()
				before := w.assignments.Current()
				time.Sleep(10 * time.Second)
				if w.assignments.Current() != before {
					t.Error("an even cluster without changes has new assignments")
				}
			})
		})
	}
}

type schedule struct {
	*world
	*rand.Rand
	controller int32
	seen       map[assignment.Key]int32 // epochs
}

// event does one thing to a broker that is not the controller, or replaces the controller.
func (s *schedule) event(number int) {
	p := s.broker((s.controller + 1 + s.Int32N(3)) % 4)
	switch e := s.IntN(12); e {
	case 0, 1:
		p.kill()
	case 2, 3, 4:
		if s.IntN(2) == 0 {
			p.kill()
		}
		s.start(p.hello.Node, p.hello.Incarnation+1)
	case 5, 6, 7, 8:
		f := []flag{frozen, cut, stalled, unreached, draining}[s.IntN(5)]
		p.set(f, !p.is(f))
	case 9:
		s.addTopic(fmt.Sprint("new-", number), 1+s.IntN(8))
	case 10:
		s.replaceController(active.Options{})
	case 11:
		old := s.controller
		s.broker(old).kill()
		s.replaceController(active.Options{Dead: []int32{old}})
	}
}

// replaceController makes a broker without faults the next controller.
func (s *schedule) replaceController(o active.Options) {
	next := s.broker((s.controller + 1 + s.Int32N(3)) % 4)
	for f := range idle {
		if next.is(f) {
			next.kill()
			s.start(next.hello.Node, next.hello.Incarnation+1)
			break
		}
	}
	s.controller, o.Node = next.hello.Node, next.hello.Node
	s.startTerm(o)
}

// watch lets time pass. Meanwhile no epoch may fall, nor be above the true one.
func (s *schedule) watch(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		if s.outcome() != nil {
			s.replaceController(active.Options{GraceEnd: time.Now().Add(10 * time.Second)})
		}
		all := rows(s.assignments.Current())
		s.mu.Lock()
		for key, row := range all {
			if row.Epoch < s.seen[key] || row.Epoch > s.claims[key].epoch {
				s.t.Errorf("%v has epoch %d, before %d, and truly %d", key, row.Epoch, s.seen[key], s.claims[key].epoch)
			}
			if row.Leader != assignment.NoBroker && row.Epoch == 0 {
				s.t.Errorf("%v has leader %d without an epoch", key, row.Leader)
			}
		}
		s.mu.Unlock()
		s.seen = map[assignment.Key]int32{}
		for key, row := range all {
			s.seen[key] = row.Epoch
		}
	}
}

func (s *schedule) mend() {
	for _, p := range s.all() {
		if p.is(dead) || p.is(draining) {
			p.kill()
			s.start(p.hello.Node, p.hello.Incarnation+1)
			continue
		}
		for f := range idle {
			p.set(f, false)
		}
	}
	if s.outcome() != nil {
		s.replaceController(active.Options{GraceEnd: time.Now().Add(10 * time.Second)})
	}
}
