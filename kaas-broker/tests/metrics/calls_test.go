package metrics

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	broker "github.com/kaas-rs/kaas/kaas-broker"
)

func TestCallsAreCountedByVolumeAndKind(t *testing.T) {
	m := start(t, broker.Options{}, "--data-dir", t.TempDir(), "--log-dirs", "bulk="+t.TempDir())
	if err := m.CreateTopic(m.within(), "orders", 1, map[string]string{"kaas.volumes": "default"}); err != nil {
		t.Fatal(err)
	}
	before := m.await("kaas.log.dir.away", "volume=bulk", 0)["kaas.storage.calls"]
	const commits = 5
	producer := m.client()
	for range commits {
		if err := producer.ProduceSync(m.within(), &kgo.Record{Topic: "orders"}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	after := m.collect()["kaas.storage.calls"]
	for _, kind := range []string{"write", "sync", "check"} {
		series := "kind=" + kind + ",volume=default"
		if grown := after[series] - before[series]; grown < commits {
			t.Errorf("%s grew by %v in %d commits", series, grown, commits)
		}
	}
	for _, series := range []string{"kind=mkdir,volume=bulk", "kind=list,volume=cluster", "kind=rename,volume=default"} {
		if after[series] == 0 {
			t.Errorf("%s is not counted: %v", series, after)
		}
	}
}
