package ownership_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/active"
)

// leadMany gives the broker the one partition of each of many topics.
func leadMany(b *bench, p *plan, count int) (topics []*catalog.Topic) {
	for i := range count {
		topic := b.publish(fmt.Sprint("topic-", i), 1)
		p.assign(key(topic, 0), true)
		b.led(topic, 0)
		topics = append(topics, topic)
	}
	return topics
}

func TestChangeOfOneTopicSteersNoOthers(t *testing.T) {
	planned(t, func(b *bench, p *plan) {
		const others = 50
		leadMany(b, p, others)
		before := p.lookups
		topic := b.publish("new", 1)
		p.assign(key(topic, 0), true)
		b.led(topic, 0)
		if lookups := p.lookups - before; lookups >= others/2 {
			b.t.Errorf("%d lookups in the plan for one topic beside %d", lookups, others)
		}
	})
}

func TestReportsFollowTheChangesOfSettledPartitions(t *testing.T) {
	planned(t, func(b *bench, p *plan) {
		topics := leadMany(b, p, 5)
		time.Sleep(time.Minute)
		expect := func(served, awake int) {
			b.t.Helper()
			synctest.Wait()
			led, health := b.Led(), b.Health()
			if !slices.IsSortedFunc(led, func(a, b active.Led) int { return a.Compare(b.Key) }) {
				b.t.Errorf("Led is not sorted: %v", led)
			}
			if len(led) != served || health.Served != served || health.Assigned != served || len(b.Awake()) != awake {
				b.t.Errorf("%d led and %d awake with %+v, want %d and %d", len(led), len(b.Awake()), health.Counts, served, awake)
			}
		}
		expect(5, 0)
		generation := b.Generation()

		must.Succeed(b.t, write(b.t, b.led(topics[0], 0)))
		expect(5, 1)
		if b.Generation() != generation {
			b.t.Error("an append has changed the generation")
		}

		epoch := b.led(topics[1], 0).Epoch()
		p.assign(key(topics[1], 0), false)
		must.Succeed(b.t, b.Release(b.t.Context(), key(topics[1], 0), epoch))
		b.catalog.Update(nil, []string{topics[2].Name})
		expect(3, 1)
		if b.Generation() == generation {
			b.t.Error("the generation is the same although two leaderships have ended")
		}
	})
}
