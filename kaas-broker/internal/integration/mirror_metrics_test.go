package integration_test

import (
	"maps"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

func TestMirrorGaugesInDevMode(t *testing.T) {
	var metrics gauges
	ctx, source, target := within(t), open(t, broker.Options{}), open(t, broker.Options{MeterProvider: &metrics})
	serve(t, source)
	serve(t, target)
	change := func(keys map[string]string) {
		_, err := admin.Call(ctx, admin.New(newClient(t, target), time.Minute), adminapi.OpChangeMirror, adminapi.MirrorChange{Name: "old", Keys: keys})
		must.Succeed(t, err)
	}
	await := func(gauge string, want map[string]int64) {
		t.Helper()
		for !maps.Equal(metrics.read(gauge), want) {
			must.Succeed(t, retry.Sleep(ctx, 10*time.Millisecond))
		}
	}
	must.Succeed(t, source.CreateTopic(ctx, "t", 1, nil))
	change(map[string]string{adminapi.KeyCreate: "true", adminapi.KeySource: "bootstrap.servers=" + source.Addr("PLAINTEXT").String()})
	await("kaas.mirror.lag.records", map[string]int64{"old": 0})
	change(map[string]string{adminapi.KeyForcePromote: "t"})
	await("kaas.mirror.lag.records", nil)
	must.Succeed(t, newClient(t, source).ProduceSync(ctx, &kgo.Record{Topic: "t"}).FirstErr())
	change(map[string]string{adminapi.KeyGroups: ""}) // new options make the controller read the source at once
	await("kaas.mirror.records.left_behind", map[string]int64{"old": 1})
}
