package broker_test

import (
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
)

// shortagesAtStart restarts the only broker with a memory limit, and returns what it logs as too large for that.
func (f *fixture) shortagesAtStart(limit int64) (states []string) {
	var mu sync.Mutex
	var logged []string
	hook := zerolog.HookFunc(func(_ *zerolog.Event, _ zerolog.Level, message string) {
		if state, _, found := strings.Cut(message, " need more than the limit"); found {
			mu.Lock()
			defer mu.Unlock()
			logged = append(logged, strings.TrimPrefix(state, "short of memory: "))
		}
	})
	f.adjust = func(_ *testcluster.Process, o *broker.Options) { o.Logger = zerolog.New(f.Output()).Hook(hook) }
	must.Succeed(f.t, f.Process(1).Stop())
	func() {
		defer debug.SetMemoryLimit(debug.SetMemoryLimit(limit))
		f.open(func() *testcluster.Process { return f.StartBroker(1) })
	}()
	time.Sleep(5 * time.Second) // it learns its partitions while it runs
	mu.Lock()
	defer mu.Unlock()
	return slices.Clone(logged)
}

func TestBrokerSaysThatStoredStateExceedsItsMemory(t *testing.T) {
	long := map[string]string{"leader.replication.throttled.replicas": strings.Repeat("0:1,", 7500) + "0:1"}
	for state, c := range map[string]struct {
		topics     int
		partitions int32
		settings   map[string]string
	}{
		"the cluster's topics, users and ACLs": {20, 1, long},
		"this broker's partitions":             {1, 100, nil},
	} {
		t.Run(state, func(t *testing.T) {
			playStarted(t, 1, asSingleBroker, func(f *fixture) {
				for i := range c.topics {
					must.Succeed(f.t, f.nodes[0].CreateTopic(f.t.Context(), fmt.Sprint("topic-", i), c.partitions, c.settings))
				}
				if got := f.shortagesAtStart(1 << 30); len(got) > 0 {
					f.t.Errorf("a large broker names %q", got)
				}
				if got := f.shortagesAtStart(31 << 20); !slices.Equal(got, []string{state}) {
					f.t.Errorf("a small broker names %q", got)
				}
			})
		})
	}
}
