package metastore_test

import (
	"math/rand/v2"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func TestAcknowledgedChangesSurviveAPowerCut(t *testing.T) {
	base := rand.Uint64()
	t.Logf("seed %d", base)
	crash := faultfs.NewCrash(0)
	p := start(t, crash)
	kept, err := p.create("kept", 2, nil)
	must.Succeed(t, err)
	_, err = p.create("gone", 1, nil)
	must.Succeed(t, err)
	must.Succeed(t, p.grow("kept", 3))
	must.Succeed(t, p.set("kept", "retention.ms", "7"))
	must.Succeed(t, p.remove("gone"))
	for seed := range uint64(20) {
		choice := faultfs.SurviveSeeded(base + seed)
		if seed == 0 {
			choice = faultfs.SurviveNone
		}
		q := start(t, crash.PowerCut(choice))
		topic := q.topic(t, "kept")
		if topic.ID != kept.ID || topic.Partitions != 3 || topic.Overrides["retention.ms"] != "7" {
			t.Fatalf("seed %d: %+v", base+seed, topic)
		}
		q.leadAll(t, topic)
		if _, there := q.catalog.Snapshot().ByName("gone"); there {
			t.Fatalf("seed %d: a deleted topic is back", base+seed)
		}
	}
}
