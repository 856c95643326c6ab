package metrics

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

func TestRetentionIsMeasured(t *testing.T) {
	m := start(t, broker.Options{}, "--override", "log.retention.check.interval.ms=10")
	if err := m.CreateTopic(m.within(), "brief", 1, map[string]string{"retention.ms": "1"}); err != nil {
		t.Fatal(err)
	}
	if err := m.client().ProduceSync(m.within(), &kgo.Record{Topic: "brief", Value: []byte("gone soon")}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	written := m.await("kaas.topic.records", "topic=brief", 1)["kaas.topic.received"]["topic=brief"]
	m.await("kaas.storage.retention.freed.bytes", "volume=default", written)
}

func TestOperationsAreCountedByName(t *testing.T) {
	m := start(t, broker.Options{})
	client := admin.New(m.client(), time.Minute)
	if _, err := client.Snapshots(m.within(), adminapi.SnapshotQuery{}); err != nil {
		t.Fatal(err)
	}
	if _, err := client.Mirror(m.within(), "unknown"); err == nil {
		t.Fatal("an unknown mirror is described")
	}
	m.await("kaas.admin.operations", "operation=ListSnapshots,outcome=ok", 1)
	m.await("kaas.admin.operations", "operation=DescribeMirrors,outcome=failed", 1)
}

// The count survives the restart that changes the controller.
func TestControllerChangesAreMeasured(t *testing.T) {
	directory := t.TempDir()
	last := -1.0
	for _, name := range []string{"first start", "restart"} {
		t.Run(name, func(t *testing.T) {
			m := start(t, broker.Options{}, "--data-dir", directory, "--peer-listener", "0", "--node-id", "1")
			changes, measured := m.await("kaas.controller", "", 1)["kaas.controller.changes"][""]
			if !measured || changes <= last {
				t.Errorf("%v changes after %v", changes, last)
			}
			last = changes
		})
	}
}
