package cluster

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/canary"
)

// TestClientsDoNotNoticePlannedChanges expects no error and no rebalance. Each step stops or adds
// coordinators, and all but the scale-up stop the active controller. The waits depend on the machine,
// so they are only logged; make bench-cluster judges them.
func TestClientsDoNotNoticePlannedChanges(t *testing.T) {
	testtier.Nightly(t)
	harness.NeedKaas(t)
	harness.Find(t, "java")
	harness.Suite(t, "python/bin/python")
	kafkaHome := filepath.Dir(harness.ShellTools(t, harness.Java43))
	current := harness.Binary(t)
	c := harness.StartCluster(t, 3, harness.Options{Binary: harness.LastRelease(t).Binary(t)})
	createReplicated(t, c, canary.Partitions, canary.Libraries()...)
	applications, stop := canary.Start(t.Context(), canary.Options{Bootstrap: c.Bootstrap(), Root: harness.Root(t), KafkaHome: kafkaHome})
	defer stop()
	expect := func(step string, rebalances int) {
		c.AwaitBalance(t)
		ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
		defer cancel()
		for _, a := range applications {
			observed, err := a.Observe(ctx)
			if err != nil || len(observed.Errors) > 0 || observed.Rebalances != rebalances {
				t.Fatalf("%s, %s: %+v, %v", step, a.Library, observed, err)
			}
			t.Logf("%s, %s: acknowledged within %v, read within %v", step, a.Library, observed.Acknowledged, observed.Read)
		}
	}
	expect("start", 1)
	c.RollTo(t, current, func() { expect("upgrade", 0) })
	c.RollTo(t, current, func() { expect("restart", 0) })
	for range 3 {
		c.Add(t, harness.Options{Dir: c.Brokers[0].Dir()})
	}
	expect("3 to 6 brokers", 0)
	controller := c.Controller(t)
	others := slices.DeleteFunc(slices.Clone(c.Brokers), func(b *harness.Broker) bool { return b == controller })
	var stopping sync.WaitGroup
	for _, b := range append(others[2:], controller) {
		stopping.Go(func() { b.Stop(t) })
	}
	stopping.Wait()
	expect("6 to 2 brokers", 0)
}

// createReplicated creates topics with a replication factor of 3.
func createReplicated(t *testing.T, c *harness.Cluster, partitions int32, topics ...string) {
	t.Helper()
	c.AwaitBalance(t)
	created, err := kadm.NewClient(connect(t, c.Bootstrap())).CreateTopics(t.Context(), partitions, 3, nil, topics...)
	if err = errors.Join(err, created.Error()); err != nil {
		t.Fatal(err)
	}
}
