package protocol

import "testing"

func TestBudgetServesWaitersInOrder(t *testing.T) {
	b := &budget{limit: 100}
	if b.reserve(0, 60, false) != nil {
		t.Fatal("a first reservation waits")
	}
	large, small := b.reserve(0, 80, false), b.reserve(0, 10, false)
	if large == nil || small == nil {
		t.Fatal("a small reservation overtook a large one, or 140 bytes fit in 100")
	}
	b.take(5) // past the queue
	b.release(60)
	if !granted(large) || !granted(small) {
		t.Fatalf("granted %v and %v with 95 of 100 bytes to be in use, want both", granted(large), granted(small))
	}
	b.release(80)
	b.release(10)
	b.release(5)
	if b.used != 0 {
		t.Errorf("%d bytes in use at the end, want 0", b.used)
	}
}

func TestBudgetWaiterThatGivesUp(t *testing.T) {
	b := &budget{limit: 100}
	b.reserve(0, 60, false)
	first, second := b.reserve(0, 70, false), b.reserve(0, 30, false)
	b.cancel(first)
	if !granted(second) {
		t.Fatal("a waiter that fits is not granted when the one in front of it gives up")
	}
	b.cancel(second) // granted meanwhile
	if b.used != 60 {
		t.Errorf("%d bytes in use, want 60", b.used)
	}
}

func TestBudgetLetsOneRequestAboveTheLimitAlone(t *testing.T) {
	b := &budget{limit: 100}
	if b.reserve(0, 1000, false) != nil {
		t.Fatal("a request above the whole limit waits although nothing is in flight")
	}
	if waiter := b.reserve(0, 1, false); granted(waiter) {
		t.Fatal("another fits beside it")
	}
}

func granted(r *reservation) bool {
	if r == nil {
		return true
	}
	select {
	case <-r.granted:
		return true
	default:
		return false
	}
}

func TestBudgetEndsTheWaitOfRequestsForOneAnother(t *testing.T) {
	b := &budget{limit: 100}
	b.reserve(0, 35, false)
	b.reserve(0, 35, false)
	first, second := b.reserve(35, 200, false), b.reserve(35, 200, false)
	if !granted(first) || granted(second) {
		t.Fatalf("granted %v and %v, want the first alone: nothing but the two is in use", granted(first), granted(second))
	}
	b.release(235)
	if !granted(second) {
		t.Fatal("the second is not granted when the first has gone")
	}
	b.release(235)
	if b.used != 0 || b.kept != 0 {
		t.Errorf("%d bytes in use and %d held at the end, want 0", b.used, b.kept)
	}
}

// A request that waits several times, for more each time, does not let the next one pass the limit
// meanwhile.
func TestBudgetLetsTheSameRequestOn(t *testing.T) {
	const limit, clients = 100, 20
	steps := []int64{5, 15, 300}
	total := steps[1] + steps[2] // the first step comes from the connection's reserve
	b := &budget{limit: limit}
	waiting, next := make([]*reservation, clients), make([]int, clients)
	for i := range clients {
		next[i] = 1
		waiting[i] = &reservation{granted: make(chan struct{})}
		close(waiting[i].granted)
	}
	for answered := 0; answered < clients; {
		progress := false
		for i := range clients {
			if next[i] > len(steps) || !granted(waiting[i]) {
				continue
			}
			progress = true
			if next[i]++; next[i] > len(steps) {
				b.release(total)
				answered++
				continue
			}
			kept := int64(0)
			for _, step := range steps[1 : next[i]-1] {
				kept += step
			}
			waiting[i] = b.reserve(kept, steps[next[i]-1], false)
		}
		if b.used > limit+total {
			t.Fatalf("%d bytes in use, more than one request above the limit", b.used)
		}
		if !progress {
			t.Fatal("all wait for one another")
		}
	}
	if b.used != 0 || b.kept != 0 {
		t.Errorf("%d bytes in use, and %d held at the end, want 0", b.used, b.kept)
	}
}

func TestBudgetLetsSmallRequestsOvertakeLargeOnes(t *testing.T) {
	for name, tested := range map[string]struct {
		large, kept int64
		overtakes   int
	}{
		"an eighth of the limit":         {large: 2000, overtakes: 3},
		"an eighth of the large request": {large: 600, kept: 790, overtakes: 2},
	} {
		t.Run(name, func(t *testing.T) {
			b := &budget{limit: 800}
			b.take(tested.large + tested.kept)
			second, third := b.reserve(tested.kept, tested.large, true), b.reserve(0, tested.large, true)
			partial := b.reserve(0, 20, false)
			var small []*reservation
			for range 4 {
				small = append(small, b.reserve(0, 30, true))
			}

			b.release(tested.large)
			if !granted(second) || granted(third) || granted(partial) {
				t.Errorf("granted %v, %v and %v, want only the first", granted(second), granted(third), granted(partial))
			}
			for i, waiter := range small {
				if want := i < tested.overtakes; granted(waiter) != want {
					t.Fatalf("small request %d: granted %v, want %v", i, !want, want)
				}
			}

			b.release(tested.large + tested.kept)
			if tested.kept > 0 {
				return // the rest fits within the limit
			}
			if granted(third) || granted(small[3]) {
				t.Error("more requests passed the limit while the small ones were unanswered")
			}
			for range tested.overtakes {
				b.release(30)
			}
			if !granted(third) || !granted(small[3]) {
				t.Errorf("the next turn granted %v and %v, want both", granted(third), granted(small[3]))
			}
		})
	}
}
