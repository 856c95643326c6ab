package coordinator_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// TestMigrationCrashAtEveryCall upgrades a group, moves a partition and downgrades it. Each crash
// leaves the group of the last acknowledged step or of the next, and never a mixture.
func TestMigrationCrashAtEveryCall(t *testing.T) {
	options, _ := withConsumers(partitionCounts{"t": 3})
	after := []string{"none", "classic 1", "consumer 2", "consumer 3", "consumer 2", "classic 1"}
	crashAtEveryCall(t, options, []string{"g"}, func(p *process) (aftermath, bool) {
		ctx := context.Background()
		x, y := &reader{group: "g", id: "x"}, &reader{group: "g", id: "y"}
		steps := []func() error{
			func() error { _, err := classicReader(ctx, p, "g"); return err },
			func() error { return x.beat(ctx, p) },
			func() error { return y.beat(ctx, p) },
			func() error { return y.leave(ctx, p) },
			func() error { return x.leave(ctx, p) },
		}
		done := 0
		for done < len(steps) && steps[done]() == nil {
			done++
		}
		return func(t *testing.T, step int64, p *process) {
			found := "none"
			if groups, _ := p.Summaries(1, 1); len(groups) > 0 {
				found = fmt.Sprint(groups[0].Type, " ", groups[0].Members)
			}
			if !slices.Contains(after[done:min(done+2, len(after))], found) {
				t.Errorf("step %d: found %s, acknowledged was %s", step, found, after[done])
			}
			if again := *x; done == 2 || done == 3 {
				if err := again.beat(ctx, p); err != nil || again.epoch < x.epoch {
					t.Errorf("step %d: x went from epoch %d to %d, %v", step, x.epoch, again.epoch, err)
				}
			}
		}, done == len(steps)
	})
}

// TestConsumersUnderChaos lets members join and leave through whichever process they happen to ask.
// KAAS_SEEDS says how many seeds, KAAS_SEED runs one.
func TestConsumersUnderChaos(t *testing.T) {
	t.Parallel()
	from, to := uint64(0), numberFrom(t, "KAAS_SEEDS", 10)
	if only := numberFrom(t, "KAAS_SEED", 0); only > 0 {
		from, to = only, only+1
	}
	for seed := from; seed < to && !t.Failed(); seed++ {
		synctest.Test(t, func(t *testing.T) { runConsumerChaos(t, seed) })
	}
}

func runConsumerChaos(t *testing.T, seed uint64) {
	const partitions = 6
	c := &chaos{t: t, seed: seed, ids: []string{"g"}, disk: faultfs.NewCrash(64 << 20), random: rand.New(rand.NewPCG(seed, 848))}
	prepare(t, c.disk)
	c.options, _ = withConsumers(partitionCounts{"t": partitions})
	// No member expires, so none is a zombie whose partitions may be reassigned.
	c.options.Consumers.Settings = func(string) consumer.Settings { return consumer.Settings{SessionTimeout: 24 * time.Hour} }
	c.takeOverAll()
	stop := make(chan struct{})
	var disturbing sync.WaitGroup
	disturbing.Go(func() { c.disturb(stop) })
	readers := []*reader{{group: "g", id: "x"}, {group: "g", id: "y"}, {group: "g", id: "z"}}
	beat := func(r *reader) (owned int) {
		err := c.try("g", r.beat)
		if errors.Is(err, consumer.ErrFencedEpoch) { // two responses in a row were lost
			r.epoch, r.owned = 0, nil
		} else if err != nil {
			t.Errorf("seed %d: %s: %v", seed, r.id, err)
		}
		all := slices.Concat(readers[0].partitions(), readers[1].partitions(), readers[2].partitions())
		if len(slices.Compact(slices.Sorted(slices.Values(all)))) != len(all) {
			t.Errorf("seed %d: owned are %v", seed, all)
		}
		return len(all)
	}
	for range 40 {
		r := readers[c.below(len(readers))]
		beat(r)
		if c.below(5) == 0 {
			r.epoch, r.owned = 0, nil
			if err := c.try("g", r.leave); err != nil && !errors.Is(err, group.ErrUnknownMember) {
				t.Errorf("seed %d: %s leaves: %v", seed, r.id, err)
			}
		}
		time.Sleep(time.Duration(c.below(2000)) * time.Millisecond)
	}
	close(stop)
	disturbing.Wait()
	owned := 0
	for i := range 5 * len(readers) {
		owned = beat(readers[i%len(readers)])
	}
	if owned != partitions {
		t.Errorf("seed %d: %d partitions have an owner", seed, owned)
	}
}
