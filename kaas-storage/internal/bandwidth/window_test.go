package bandwidth

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

const (
	shareRate   = 10e6 // bytes a second
	commitQueue = 250 * time.Millisecond
)

// share is a window in front of a file server that transfers one commit at a time.
type share struct {
	window  *window
	writers sync.WaitGroup

	mu      sync.Mutex
	free    time.Time // when the server has transferred all that was admitted
	backlog int64     // the bytes that wait or are in flight
}

func transferTime(bytes int64) time.Duration {
	return time.Duration(float64(bytes) / shareRate * float64(time.Second))
}

// commit returns how long a commit took, and how long it would have taken in arrival order.
func (s *share) commit(bytes int64) (took, inOrder time.Duration) {
	began := time.Now()
	c := &Commit{Bytes: bytes, Queue: commitQueue}
	s.mu.Lock()
	s.backlog += bytes
	inOrder = transferTime(s.backlog)
	admitted := s.window.enter(c)
	s.mu.Unlock()
	if admitted != nil {
		<-admitted
	}
	s.mu.Lock()
	wait := max(time.Until(s.free), 0) + transferTime(bytes)
	s.free = time.Now().Add(wait)
	s.mu.Unlock()
	time.Sleep(wait)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.backlog -= bytes
	s.window.leave(c, true)
	return time.Since(began), inOrder
}

// flood calls commit in a loop for each partition, until stop is called.
func (s *share) flood(partitions int, commit func(partition int)) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	for partition := range partitions {
		s.writers.Go(func() {
			for ctx.Err() == nil {
				commit(partition)
			}
		})
	}
	return func() {
		cancel()
		s.writers.Wait()
	}
}

func TestLargeCommitDoesNotStarveInAFlood(t *testing.T) {
	for _, partitions := range []int{60, 200, 600, 2000} {
		t.Run(fmt.Sprint(partitions, " partitions"), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := share{window: newWindow()}
				defer s.flood(partitions, func(int) { s.commit(16 << 10) })()
				time.Sleep(4 * time.Second)
				small, _ := s.commit(16 << 10)
				large, _ := s.commit(900 << 10)
				t.Logf("16 KiB took %v, and 900 KiB %v", small, large)
				if large > 3*small {
					t.Error("the large commit took more than three times as long")
				}
			})
		})
	}
}

func TestCommitsOfMixedSizesTakeAtMostTwiceAsLongAsInArrivalOrder(t *testing.T) {
	sizes := []int64{9 << 10, 16 << 10, 16 << 10, 16 << 10, 64 << 10, 128 << 10, 900 << 10, 8 << 20}
	for seed := range uint64(4) {
		synctest.Test(t, func(t *testing.T) {
			s := share{window: newWindow()}
			var late atomic.Int64
			random := rand.New(rand.NewPCG(seed, 0))
			sizeOf := make([]int64, 300)
			for partition := range sizeOf {
				sizeOf[partition] = sizes[random.IntN(1+random.IntN(len(sizes)))]
			}
			stop := s.flood(len(sizeOf), func(partition int) {
				// Commits that are admitted together reach the server in any order.
				if took, inOrder := s.commit(sizeOf[partition]); took > 2*inOrder+2*commitQueue {
					late.Add(1)
				}
			})
			time.Sleep(30 * time.Second)
			stop()
			if late.Load() > 0 {
				t.Errorf("seed %d: %d commits took longer", seed, late.Load())
			}
		})
	}
}

func TestSmallCommitPassesAFloodOfLargeOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := share{window: newWindow()}
		defer s.flood(100, func(int) { s.commit(900 << 10) })()
		time.Sleep(20 * time.Second)
		for range 20 {
			if took, inOrder := s.commit(16 << 10); took > inOrder/10 {
				t.Errorf("it took %v, against %v in arrival order", took, inOrder)
			}
		}
	})
}

func TestWindowOpensQuicklyOnAShareWithLatency(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const partitions, commits, latency = 64, 20, 120 * time.Millisecond
		w := newWindow()
		var running sync.WaitGroup
		began := time.Now()
		for range partitions {
			running.Go(func() {
				for range commits {
					c := &Commit{Bytes: 512 << 10, Queue: 250 * time.Millisecond}
					if admitted := w.enter(c); admitted != nil {
						<-admitted
					}
					time.Sleep(latency)
					w.leave(c, true)
				}
			})
		}
		running.Wait()
		if lost := time.Since(began) - commits*latency; lost > 6*latency {
			t.Errorf("the limit has cost %v", lost)
		}
	})
}
