package topics_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/topics"
)

func TestResourceEnablesTiering(t *testing.T) {
	store := t.TempDir()
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		configure := func(config v1alpha1.TopicConfig, ready string, objects int) {
			c.t.Helper()
			c.api.Edit("orders", func(o *v1alpha1.KafkaTopic) { o.Spec.Config = config })
			c.settle()
			found, err := filepath.Glob(filepath.Join(store, "*", "orders", "*", "0", "*"))
			c.failUnlessCanceled(err)
			if got := c.ready("orders"); !strings.Contains(got, ready) || len(found) != objects {
				c.t.Errorf("got %q and %q, want %q and %d objects", got, found, ready, objects)
			}
		}
		c.apply("orders", v1alpha1.KafkaTopicSpec{Partitions: 1})
		c.settle()
		c.failUnlessCanceled(c.client.ProduceSync(c.t.Context(), &kgo.Record{Topic: "orders"}).FirstErr())
		on := v1alpha1.TextValue("true")
		configure(v1alpha1.TopicConfig{"remote.storage.enable": on, "local.retention.ms": v1alpha1.TextValue("1")}, "True Served", 1)
		configure(nil, "invalid to disable remote storage", 1)
		configure(v1alpha1.TopicConfig{"remote.log.delete.on.disable": on}, "True Served", 1)
		configure(v1alpha1.TopicConfig{"remote.log.delete.on.disable": on, "remote.storage.enable": v1alpha1.TextValue("false")}, "True Served", 0)
	}, "--data-dir", t.TempDir(), "--remote-storage", "file://"+store)
}

func TestProblemsShowInTheTopicsThatTheyAffect(t *testing.T) {
	var source atomic.Pointer[cluster]
	problems := func(ctx context.Context) ([]declare.Problem, bool) {
		if c := source.Load(); c != nil {
			return c.broker.ClusterProblems(ctx)
		}
		return nil, false
	}
	store, aside := t.TempDir(), filepath.Join(t.TempDir(), "aside")
	inCluster(t, newAPIServer(), topics.Options{Problems: problems}, func(c *cluster) {
		source.Store(c)
		c.apply("orders", v1alpha1.KafkaTopicSpec{Config: v1alpha1.TopicConfig{"remote.storage.enable": v1alpha1.TextValue("true")}})
		c.apply("local", v1alpha1.KafkaTopicSpec{})
		c.settle()
		prefixes, err := filepath.Glob(filepath.Join(store, "[^.]*"))
		c.failUnlessCanceled(err)
		c.failUnlessCanceled(os.Rename(prefixes[0], aside)) // as with a wrong prefix
		c.broker.SetProblems("test", []declare.Problem{{Kind: declare.CompactionFailing, Topic: "local", Message: "odd"}})
		c.settle()
		c.expectReady("without its store", "orders", "False TieringStopped")
		c.expectReady("with a warning", "local", "True")
		warns := func() bool { return meta.IsStatusConditionTrue(c.api.Find("local").Status.Conditions, "Warning") }
		if !warns() || !c.api.Told("TieringStopped", "tiered storage") || !c.api.Told("CompactionFailing", "odd") {
			t.Error("the warning or an event is missing")
		}
		c.failUnlessCanceled(os.Rename(aside, prefixes[0]))
		c.broker.SetProblems("test", nil)
		c.settle()
		if c.expectReady("with its store", "orders", "True"); warns() {
			t.Error("the warning stays")
		}
	}, "--data-dir", t.TempDir(), "--remote-storage", "file://"+store)
}
