package ownership_test

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// blockedTakeovers stops each takeover at its claim until gate is closed, and records their order.
type blockedTakeovers struct {
	gate  chan struct{}
	mu    sync.Mutex
	order []string // topic and partition
}

func blockTakeovers(b *bench) *blockedTakeovers {
	h := &blockedTakeovers{gate: make(chan struct{})}
	b.onFile(func(op vfs.Op) error {
		if partition, yes := claims(op); yes {
			topic, _, _ := strings.Cut(op.Path, "/")
			h.mu.Lock()
			h.order = append(h.order, topic+partition)
			h.mu.Unlock()
			<-h.gate
		}
		return nil
	})
	return h
}

func (h *blockedTakeovers) begun() []string {
	synctest.Wait()
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.order)
}

func TestRequestDoesNotWaitForBackgroundTakeovers(t *testing.T) {
	bubble(t, ownership.Options{Parallel: 3, Background: 1}, func(b *bench) {
		blocked := blockTakeovers(b)
		topic := b.publish("t", 8)
		if got := blocked.begun(); !slices.Equal(got, []string{"t0"}) {
			t.Errorf("%v have begun without a request", got)
		}
		for _, index := range []int32{7, 5, 6} {
			b.expect(topic, index, ownership.ErrTakingOver)
			synctest.Wait()
		}
		if got, want := blocked.begun(), []string{"t0", "t7", "t5"}; !slices.Equal(got, want) {
			t.Errorf("%v have begun, want %v", got, want)
		}
		close(blocked.gate)
		if got := blocked.begun(); len(got) != int(topic.Partitions) {
			t.Errorf("takeovers in the end: %v", got)
		}
	})
}

func TestPreferredTopicsTakeTurns(t *testing.T) {
	bubble(t, ownership.Options{Parallel: 1}, func(b *bench) {
		blocked := blockTakeovers(b)
		quiet := b.publish("quiet", 3)
		synctest.Wait()
		large := b.publish("large", 3)
		small := b.publish("small", 1)
		synctest.Wait()
		b.Prefer(large)
		b.Prefer(large)
		b.Prefer(small)
		b.expect(quiet, 2, ownership.ErrTakingOver)
		close(blocked.gate)
		want := []string{"quiet0", "quiet2", "large0", "small0", "large1", "large2", "quiet1"}
		if got := blocked.begun(); !slices.Equal(got, want) {
			t.Errorf("order %v, want %v", got, want)
		}
	})
}

// steady is the load of one append a second.
const steady = 64 << 10

// failOver assigns all partitions of a topic at once.
func failOver(b *bench, p *plan, partitions int32) *catalog.Topic {
	topic := b.publish("t", partitions)
	synctest.Wait()
	p.mu.Lock()
	for index := range partitions {
		p.mine[key(topic, index)] = true
	}
	p.mu.Unlock()
	p.assign(key(topic, 0), true)
	return topic
}

func TestBusiestPartitionsAreTakenFirst(t *testing.T) {
	p := &plan{mine: map[assignment.Key]bool{}, loads: map[int32]int64{1: 5, 3: 9, 4: 7}}
	bubble(t, ownership.Options{Plan: p, Parallel: 1}, func(b *bench) {
		blocked := blockTakeovers(b)
		close(blocked.gate)
		failOver(b, p, 5)
		if got, want := blocked.begun(), []string{"t3", "t4", "t1", "t0", "t2"}; !slices.Equal(got, want) {
			t.Errorf("order %v, want %v", got, want)
		}
	})
}

func TestRarelyUsedPartitionsFollowSteadyOnes(t *testing.T) {
	p := &plan{mine: map[assignment.Key]bool{}, loads: map[int32]int64{1: 6 << 10, 2: steady, 3: 100 << 20}}
	bubble(t, ownership.Options{Plan: p}, func(b *bench) {
		blocked := blockTakeovers(b)
		defer close(blocked.gate)
		failOver(b, p, 5)
		time.Sleep(900 * time.Millisecond)
		if got := slices.Sorted(slices.Values(blocked.begun())); !slices.Equal(got, []string{"t2", "t3"}) {
			t.Errorf("%v have begun, want those with a steady load", got)
		}
		time.Sleep(200 * time.Millisecond)
		if got := blocked.begun(); !slices.Contains(got, "t1") {
			t.Errorf("only %v have begun beside takeovers that hang", got)
		}
	})
}

func TestIdlePartitionsWaitASecondForBusyOnes(t *testing.T) {
	p := &plan{mine: map[assignment.Key]bool{}, loads: map[int32]int64{3: steady}}
	bubble(t, ownership.Options{Plan: p}, func(b *bench) {
		blocked := blockTakeovers(b)
		defer close(blocked.gate)
		failOver(b, p, 5)
		time.Sleep(900 * time.Millisecond)
		if got := blocked.begun(); !slices.Equal(got, []string{"t3"}) {
			t.Errorf("%v have begun, want only the busy one", got)
		}
		time.Sleep(200 * time.Millisecond)
		if got := blocked.begun(); len(got) != 5 {
			t.Errorf("only %v have begun beside a takeover that hangs", got)
		}
	})
}

func TestFailoverKeepsTheFileServersQueueShort(t *testing.T) {
	const usual = 50 * time.Millisecond
	for name, c := range map[string]struct {
		load        int64
		capacity    int           // calls that the server works on at a time
		first       time.Duration // of the first six idle partitions
		least, most int           // calls under way at the peak
	}{
		"a server at its limit":     {steady, 4, usual, 6, 16}, // about 9, and a round can overshoot
		"a server without a limit":  {steady, 100, usual, 32, 32},
		"cheap takeovers at first":  {steady, 100, time.Millisecond, 32, 32},
		"long takeovers at first":   {steady, 100, 2800 * time.Millisecond, 32, 32},
		"no producer would benefit": {0, 4, usual, 32, 32},
	} {
		t.Run(name, func(t *testing.T) {
			p := &plan{mine: map[assignment.Key]bool{}, loads: map[int32]int64{0: c.load}}
			bubble(t, ownership.Options{Plan: p, Background: 32}, func(b *bench) {
				var mu sync.Mutex
				var calls, peak int
				var served atomic.Int32
				count := func(change int) {
					mu.Lock()
					defer mu.Unlock()
					calls += change
					peak = max(peak, calls)
				}
				server := make(chan struct{}, c.capacity)
				b.onFile(func(op vfs.Op) error {
					if _, claim := claims(op); claim {
						count(1)
						server <- struct{}{}
						if n := served.Add(1); n > 1 && n <= 7 {
							time.Sleep(c.first)
						} else {
							time.Sleep(usual)
						}
						<-server
						count(-1)
					}
					return nil
				})
				failOver(b, p, 200)
				time.Sleep(3 * time.Second)
				if count(0); len(b.Led()) != 200 || peak < c.least || peak > c.most {
					t.Errorf("%d partitions are led after a peak of %d calls, want all after %d to %d", len(b.Led()), peak, c.least, c.most)
				}
			})
		})
	}
}

func TestProducersAndTheirTopicsGoBeforeReads(t *testing.T) {
	bubble(t, ownership.Options{Parallel: 1}, func(b *bench) {
		blocked := blockTakeovers(b)
		idle := b.publish("idle", 3)
		synctest.Wait()
		busy := b.publish("busy", 2)
		synctest.Wait()
		b.expect(idle, 2, ownership.ErrTakingOver)
		b.MarkBusy(busy, 1)
		close(blocked.gate)
		if got, want := blocked.begun(), []string{"idle0", "busy1", "busy0", "idle2", "idle1"}; !slices.Equal(got, want) {
			t.Errorf("order %v, want %v", got, want)
		}
	})
}

func (b *bench) takeoverError(topic *catalog.Topic, index int32) *ownership.TakeoverError {
	b.t.Helper()
	_, err := b.Partition(topic, index)
	takeover, is := errors.AsType[*ownership.TakeoverError](err)
	if !is {
		b.t.Fatalf("partition %d: %v", index, err)
	}
	return takeover
}

func TestReadsStayUnderTheThrottleWhenLoadsAreUnknown(t *testing.T) {
	p := &plan{mine: map[assignment.Key]bool{}, loads: map[int32]int64{0: -1}, leaderless: true}
	bubble(t, ownership.Options{Plan: p}, func(b *bench) {
		blocked := blockTakeovers(b)
		defer close(blocked.gate)
		topic := failOver(b, p, 100)
		b.MarkBusy(topic, 99)
		time.Sleep(100 * time.Millisecond)
		for index := range topic.Partitions {
			if got := b.takeoverError(topic, index).Throttled; got != (index != 99) {
				t.Errorf("partition %d is throttled: %t", index, got)
			}
		}
		time.Sleep(100 * time.Millisecond)
		if got := blocked.begun(); len(got) != 7 || got[6] != "t99" {
			t.Errorf("%v have begun, want six idle ones and the producer's", got)
		}
	})
}

func TestHoldOfAPlannedMoveCountsFromTheRelease(t *testing.T) {
	p := &plan{mine: map[assignment.Key]bool{}, handover: 3500 * time.Millisecond}
	bubble(t, ownership.Options{Plan: p}, func(b *bench) {
		defer close(blockTakeovers(b).gate)
		topic, began := failOver(b, p, 1), time.Now()
		for _, want := range []time.Duration{3 * time.Second, p.handover} {
			time.Sleep(3 * time.Second)
			if got := b.takeoverError(topic, 0).Since.Sub(began); got != want {
				t.Errorf("after %v it counts from %v, want %v", time.Since(began), got, want)
			}
		}
	})
}
