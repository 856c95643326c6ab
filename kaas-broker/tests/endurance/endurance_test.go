package endurance

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// faultInterval is the mean time between two faults.
	faultInterval = 30 * time.Second
	// expiryTimeout covers the slowest cleanup, that of an interrupted storage trial.
	expiryTimeout = 12 * time.Minute
	// spareHeap is for what fills up to a fixed size: the two caches, and the status page's charts.
	spareHeap = 2*cacheBytes + 2<<20
)

func TestEndurance(t *testing.T) {
	testtier.Soak(t)
	duration, err := time.ParseDuration(cmp.Or(os.Getenv("KAAS_CLUSTER_TIME"), "5m"))
	must.Succeed(t, err)
	seed := harness.Seed(t)
	s := newSite(t)
	s.runJob("setup", 0, setUp)
	start, idle := s.inventory(), s.survivor().Usage(t)

	// Memory and goroutines are compared with brokers that have run all code once.
	warmUp, cancel := context.WithCancel(t.Context())
	cancel()
	s.runWorkloads(warmUp, seed)
	warm, controller := s.survivor().Usage(t), s.cluster.Controller(t).Usage(t)
	t.Logf("at the start: %v; after one round: %v", idle, warm)

	s.churn(duration, seed)
	s.drainEach()
	s.runJob("check", 0, checkLedger)
	if t.Failed() {
		return
	}
	t.Logf("%d jobs, %d acknowledged records; transactions: %v", s.jobs.Load(), s.ledger.Acks(), s.ledger)
	s.awaitExpiry(start, controller.Holdings, warm.Heap)
	for _, node := range s.live {
		s.checkPeakMemory(node)
	}
	t.Logf("at the end: %v; highest memory of any broker: %d MiB", s.survivor().Usage(t), s.peakMemory>>20)
}

// churn runs all workloads and faults for a time.
func (s *site) churn(duration time.Duration, seed uint64) {
	ctx, cancel := context.WithTimeout(s.t.Context(), duration)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	running.Go(func() { s.runWorkloads(ctx, seed) })
	random := rand.New(rand.NewPCG(seed, 0))
	for round := 0; !s.t.Failed() && retry.Sleep(ctx, jitter(random, faultInterval)) == nil; round++ {
		s.injectFault(round, random)
	}
}

// runWorkloads runs each workload at least once, and repeats it until ctx ends.
func (s *site) runWorkloads(ctx context.Context, seed uint64) {
	var running sync.WaitGroup
	for i, w := range workloads() {
		running.Go(func() {
			random := rand.New(rand.NewPCG(seed, uint64(i+1)))
			for round := 0; round == 0 || retry.Sleep(ctx, jitter(random, w.pause)) == nil; round++ {
				s.runJob(w.name, round, w.run)
			}
		})
	}
	running.Wait()
}

func jitter(random *rand.Rand, mean time.Duration) time.Duration {
	return mean/2 + time.Duration(random.Int64N(int64(mean)))
}

func (s *site) awaitExpiry(start inventory, holdings harness.Holdings, heap int64) {
	const pollInterval = 15 * time.Second
	for began, round := time.Now(), 1; ; round++ {
		leaks, usage := s.inventory().above(start), s.survivor().Usage(s.t)
		if usage.Heap > heap+spareHeap {
			leaks = append(leaks, fmt.Sprintf("heap: %d bytes, at the start %d", usage.Heap, heap))
		}
		// A replaced controller keeps its last claim open, so that checks of it keep failing.
		if len(usage.Removed) == 1 && strings.Contains(usage.Removed[0], "/__cluster/leader.") {
			usage.Removed = nil
		}
		if more := usage.Above(holdings); more != "" {
			leaks = append(leaks, more)
		}
		if len(leaks) == 0 {
			return
		}
		if round%4 == 0 {
			s.t.Logf("%d leftovers after %v:\n%s", len(leaks), time.Since(began).Round(time.Second), strings.Join(leaks[:min(len(leaks), 100)], "\n"))
		}
		if time.Since(began) > expiryTimeout {
			s.t.Fatalf("leaked:\n%s", strings.Join(leaks, "\n"))
		}
		time.Sleep(pollInterval)
	}
}
