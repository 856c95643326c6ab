package broker_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// periodTrial makes something at a broker, gives it up, and reports whether it is still there ten minutes later.
type periodTrial func(f *fixture, at *node, name string, objects func() int) (kept bool)

func offsetStays(f *fixture, at *node, group string, _ func() int) (kept bool) {
	f.withAdmin(at, func(admin *kadm.Client) {
		var offsets kadm.Offsets
		offsets.AddOffset("orders", 0, 0, -1)
		must.Succeed(f.t, admin.CommitAllOffsets(f.t.Context(), group, offsets))
		time.Sleep(10 * time.Minute)
		fetched, _ := admin.FetchOffsets(f.t.Context(), group) // an expired group is unknown
		kept = len(fetched) > 0
	})
	return kept
}

func deletedTopicStays(f *fixture, at *node, topic string, _ func() int) bool {
	must.Succeed(f.t, at.CreateTopic(f.t.Context(), topic, 1, nil))
	before, _ := at.parts.Cluster.Topics().SoftDeleted()
	f.deleteTopic(at, topic)
	time.Sleep(10 * time.Minute)
	after, _ := f.activeController().parts.Cluster.Topics().SoftDeleted()
	return len(after) > len(before)
}

func (f *fixture) deleteTopic(at *node, topic string) {
	f.withAdmin(at, func(admin *kadm.Client) {
		_, err := admin.DeleteTopic(f.t.Context(), topic)
		must.Succeed(f.t, err)
	})
}

// objectsStay is the trial for the objects of a topic whose records remove takes away.
func objectsStay(remove func(f *fixture, at *node, topic string)) periodTrial {
	return func(f *fixture, at *node, topic string, objects func() int) bool {
		before := objects()
		settings := map[string]string{"remote.storage.enable": "true", "local.retention.ms": "1"}
		must.Succeed(f.t, at.CreateTopic(f.t.Context(), topic, testPartitions, settings))
		must.Succeed(f.t, f.produceAt(at, topic, time.Now()))
		time.Sleep(time.Minute)
		uploaded := objects()
		if uploaded <= before {
			f.t.Fatal("nothing was uploaded")
		}
		remove(f, at, topic)
		time.Sleep(10 * time.Minute)
		return objects() >= uploaded
	}
}

func TestLongestPeriodOfAnyBrokerApplies(t *testing.T) {
	common := []string{
		frequentRetention, "offsets.retention.check.interval.ms=10000", "kaas.leftover.retention.ms=30000",
		"kaas.remote.storage.url=test://store", "remote.log.manager.task.interval.ms=5000",
	}
	const delay, noDelay = "kaas.remote.delete.delay.ms=86400000", "kaas.remote.delete.delay.ms=0"
	for name, c := range map[string]struct {
		long, short string
		stays       periodTrial
	}{
		"offsets":                    {"offsets.retention.minutes=10080", "offsets.retention.minutes=1", offsetStays},
		"deleted topics":             {"kaas.topic.soft.delete.ms=86400000", "kaas.topic.soft.delete.ms=0", deletedTopicStays},
		"objects of a deleted topic": {delay, noDelay, objectsStay((*fixture).deleteTopic)},
		"objects of expired records": {delay, noDelay, objectsStay(func(f *fixture, at *node, topic string) {
			f.alterTopic(at, topic, kadm.AlterConfig{Name: "retention.ms", Value: new("1")})
		})},
	} {
		t.Run(name, func(t *testing.T) {
			store := remote.NewFS(vfs.NewMem(0))
			playCluster(t, 2, func(f *fixture) {
				f.overrides = append(slices.Clone(common), c.long)
				f.adjust = func(_ *testcluster.Process, o *broker.Options) {
					o.OpenRemoteStore = func(context.Context, string) (remote.Store, error) { return store, nil }
				}
			}, func(f *fixture) {
				objects := func() int {
					listed, err := store.List(f.t.Context(), "", "", 1000)
					must.Succeed(f.t, err)
					return len(listed)
				}
				must.Succeed(f.t, f.Process(2).Stop())
				lone := f.restartWith(1, append(slices.Clone(common), c.short)...)
				f.nodes = []*node{lone}
				time.Sleep(time.Minute)
				if !c.stays(f, lone, "first", objects) {
					f.t.Errorf("one broker with %s has deleted what the cluster keeps", c.short)
				}
				if got := f.problemsOf(declare.SettingsDiffer); !strings.Contains(got, c.short) {
					f.t.Errorf("the problem is %q", got)
				}

				f.open(func() *testcluster.Process { return f.StartBroker(2) })
				time.Sleep(time.Minute)
				must.Succeed(f.t, f.Process(2).Stop())
				time.Sleep(time.Minute)
				if c.stays(f, lone, "second", objects) {
					f.t.Errorf("%s does not apply, although every broker has had it", c.short)
				}
			})
		})
	}
}
