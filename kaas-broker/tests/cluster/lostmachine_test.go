package cluster

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/canary"
)

// TestClientsSurviveLostMachines freezes each broker in turn, and thus each coordinator and the
// active controller. Consumers have default settings, and producers the manual's. The waits depend
// on the machine, so they are only logged.
func TestClientsSurviveLostMachines(t *testing.T) {
	testtier.Nightly(t)
	harness.NeedKaas(t)
	harness.Find(t, "java")
	harness.Suite(t, "python/bin/python")
	c := harness.StartCluster(t, 3, harness.Options{Overrides: map[string]string{"kaas.fault.history.action": "report"}})
	createReplicated(t, c, canary.Partitions, canary.Libraries()...)
	applications, stop := canary.Start(t.Context(), canary.Options{
		Bootstrap: c.Bootstrap(), Root: harness.Root(t), KafkaHome: filepath.Dir(harness.ShellTools(t, harness.Java44)),
		Interval: 4 * canary.Interval, ShortProducerTimeouts: true,
	})
	defer stop()
	observe := func(frozen bool) {
		ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
		defer cancel()
		for _, a := range applications {
			observed, err := a.Observe(ctx)
			if err != nil || len(observed.Errors) > 0 {
				t.Fatalf("%s: %+v, %v", a.Library, observed, err)
			}
			if frozen {
				t.Logf("%s: acknowledged within %v, read within %v", a.Library, observed.Acknowledged, observed.Read)
			}
		}
	}
	observe(false)
	for round := range 10 {
		lost := c.Brokers[round%len(c.Brokers)]
		t.Logf("round %d, active controller: %t", round, lost == c.Controller(t))
		lost.Freeze(t)
		observe(true)
		lost.Thaw(t)
		c.AwaitBalance(t)
		observe(false)
	}
}
