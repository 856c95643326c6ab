package topics_test

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/topics"
)

func TestResourceMakesTopic(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.apply("orders", v1alpha1.KafkaTopicSpec{Partitions: 3, Config: v1alpha1.TopicConfig{"retentionMs": v1alpha1.TextValue("5")}})
		c.settle()
		row := c.topic("orders")
		if row == nil || len(row.Partitions) != 3 || row.Config["retention.ms"] != "5" {
			t.Fatalf("the topic is %+v", row)
		}
		if got := c.ready("orders"); !strings.HasPrefix(got, "True Served") {
			t.Error(got)
		}
		status := c.api.Find("orders").Status
		if status.TopicID != row.ID.String() || status.TopicName != "orders" || status.PartitionCount != 3 || status.ObservedGeneration != 1 {
			t.Errorf("status %+v", status)
		}
	})
}

func TestTopicOfClientShowsInArgoCD(t *testing.T) {
	argo := topics.ArgoCD{Application: "streams", CompareOptions: "IgnoreExtraneous"}
	inCluster(t, newAPIServer(), topics.Options{ArgoCD: &argo}, func(c *cluster) {
		c.create("orders", 1, nil)
		c.settle()
		const prefix = "argocd.argoproj.io/"
		got := c.api.Find("orders").Annotations
		want := map[string]string{
			prefix + "tracking-id":     "streams:kaas.rs/KafkaTopic:" + namespace + "/orders",
			prefix + "compare-options": "IgnoreExtraneous",
			prefix + "sync-options":    "", // left out
		}
		for name, value := range want {
			if got[name] != value {
				t.Errorf("%s: %q, want %q", name, got[name], value)
			}
		}
	})
}

func TestTopicOfClientGetsResource(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.create("orders", 2, map[string]string{"cleanup.policy": "compact"})
		c.create("Orders_v1", 1, nil)
		c.settle()
		o := c.api.Find("orders")
		if o == nil {
			t.Fatal("there is no resource")
		}
		config, err := o.Spec.Config.Overrides()
		if err != nil || o.Spec.Partitions != 2 || config["cleanup.policy"] != "compact" || o.Spec.TopicName != "" || o.Labels[resources.ClusterLabel] != "kaas" {
			t.Errorf("the resource is %+v", o)
		}
		const other = "kaas-topic-c9d540381152b3bf"
		if o := c.api.Find(other); o == nil || o.Spec.TopicName != "Orders_v1" {
			t.Errorf("the resource %s is %+v", other, o)
		}
		for _, name := range []string{"orders", other} {
			if got := c.ready(name); !strings.HasPrefix(got, "True Served") {
				t.Errorf("%s: %s", name, got)
			}
		}
	})
}

func TestClientDeletesTopic(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.apply("orders", v1alpha1.KafkaTopicSpec{Partitions: 1})
		c.create("bills", 1, nil)
		c.settle()
		former := c.topic("orders").ID
		c.drop("orders")
		c.drop("bills")
		c.settle()
		if c.topic("orders") != nil || c.api.Find("orders") != nil || c.topic("bills") != nil || c.api.Find("bills") != nil {
			t.Error("a topic or its resource is still there")
		}
		c.create("orders", 2, nil)
		c.drop("orders")
		c.create("orders", 3, nil)
		c.settle()
		if row := c.topic("orders"); row == nil || row.ID == former || c.api.Find("orders") == nil || c.api.Find("orders").Spec.Partitions != 3 {
			t.Errorf("made again, deleted and made again: %+v, %+v", row, c.api.Find("orders"))
		}
	})
}

// A new term's API server may have an old cache.
func TestOldListBringsNoTopicBack(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.apply("orders", v1alpha1.KafkaTopicSpec{})
		c.settle()
		old := &v1alpha1.KafkaTopicList{}
		c.failUnlessCanceled(c.api.List(t.Context(), old, &client.ListOptions{Raw: &metav1.ListOptions{}}))
		c.drop("orders")
		c.settle()
		c.api.Age(old) // its watch is late, too
		known := len(c.term.Assignment().Topics())
		c.restart()
		c.settle()
		if now := len(c.term.Assignment().Topics()); now != known {
			t.Errorf("the cluster knows of %d topics, not %d", now, known)
		}
	})
}

// Restoring a backup of etcd brings old versions back too.
func TestRestoredAPIServer(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.apply("orders", v1alpha1.KafkaTopicSpec{Partitions: 1})
		c.settle()
		backup := &v1alpha1.KafkaTopicList{}
		c.failUnlessCanceled(c.api.List(t.Context(), backup, &client.ListOptions{Raw: &metav1.ListOptions{}}))
		c.api.Edit("orders", func(o *v1alpha1.KafkaTopic) { o.Spec.Partitions = 2 })
		c.create("late", 1, nil)
		c.settle()
		for i := range 100 {
			c.api.Edit("orders", func(o *v1alpha1.KafkaTopic) { metav1.SetMetaDataAnnotation(&o.ObjectMeta, "n", fmt.Sprint(i)) })
		}
		c.settle()

		c.failUnlessCanceled(c.api.Restore(backup))
		c.settle()
		if got := c.ready("late"); !strings.HasPrefix(got, "True") || c.topic("late") == nil {
			t.Errorf("the topic without a resource in the backup: %s", got)
		}
		c.apply("new", v1alpha1.KafkaTopicSpec{})
		c.settle()
		if got := c.ready("new"); !strings.HasPrefix(got, "True") {
			t.Errorf("a new resource: %s", got)
		}
		if got := c.ready("orders"); !strings.HasPrefix(got, "False Refused") || len(c.topic("orders").Partitions) != 2 {
			t.Errorf("the resource with fewer partitions: %s", got)
		}
	})
}

func TestClientDeletesTopicOfReplacedResource(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.apply("orders", v1alpha1.KafkaTopicSpec{})
		c.settle()
		id := c.topic("orders").ID
		c.api.Refuse(errors.New("connection refused"))
		c.drop("orders")
		c.api.Lose("orders", &v1alpha1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Name: "orders", Namespace: namespace}})
		c.api.Refuse(nil)
		c.settle()
		if row := c.topic("orders"); row == nil || row.ID == id || !strings.HasPrefix(c.ready("orders"), "True") {
			t.Errorf("the later resource: %s, its topic: %+v", c.ready("orders"), row)
		}
	})
}

func TestClientChangesTopic(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.apply("orders", v1alpha1.KafkaTopicSpec{Partitions: 1, Config: v1alpha1.TopicConfig{
			"retentionMs": v1alpha1.TextValue("5"), "segment.ms": v1alpha1.TextValue("100"),
		}})
		c.settle()
		c.configure("orders", "retention.ms", "7")
		c.configure("orders", "segment.ms", "")
		c.settle()
		o := c.api.Find("orders")
		if text, _ := o.Spec.Config["retentionMs"].Text(); text != "7" || len(o.Spec.Config) != 1 {
			t.Errorf("the resource says %v", o.Spec.Config)
		}

		// Both sides change the topic while they cannot see each other.
		c.api.Refuse(errors.New("connection refused"))
		c.configure("orders", "retention.ms", "8")
		c.configure("orders", "cleanup.policy", "compact")
		c.api.Edit("orders", func(o *v1alpha1.KafkaTopic) {
			o.Spec.Config["retentionMs"], o.Spec.Partitions = v1alpha1.TextValue("9"), 2
		})
		c.settle()
		c.api.Refuse(nil)
		c.settle()
		row, o := c.topic("orders"), c.api.Find("orders")
		want := map[string]string{"retention.ms": "9", "cleanup.policy": "compact"}
		if config, err := o.Spec.Config.Overrides(); err != nil || !maps.Equal(config, want) || !maps.Equal(row.Config, want) || len(row.Partitions) != 2 {
			t.Errorf("the topic has %v and %d partitions, the resource says %v; want %v", row.Config, len(row.Partitions), config, want)
		}
		if got := c.ready("orders"); !strings.HasPrefix(got, "True") || o.Status.PartitionCount != 2 {
			t.Errorf("%s, %d partitions", got, o.Status.PartitionCount)
		}
	})
}

func TestOutage(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.create("old", 1, nil)
		c.settle()
		c.api.Refuse(errors.New("connection refused"))
		c.create("new", 1, nil)
		c.drop("old")
		for i := range 100 {
			c.create(fmt.Sprint("more-", i), 1, nil)
		}
		time.Sleep(time.Hour)
		if c.api.Refused() > 1000 {
			t.Errorf("%d calls in an hour to an API server that is away", c.api.Refused())
		}
		if c.topic("new") == nil || c.topic("old") != nil {
			t.Error("clients wait for the API server")
		}
		c.api.Refuse(nil)
		c.settle()
		if c.api.Find("new") == nil || c.api.Find("old") != nil {
			t.Error("the resources have not followed")
		}
	})
}

func TestRefusedSpec(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		replicas := int32(3)
		c.apply("orders", v1alpha1.KafkaTopicSpec{Partitions: 3, Replicas: &replicas})
		c.settle()
		conditions := c.api.Find("orders").Status.Conditions
		if warning := meta.FindStatusCondition(conditions, "Warning"); warning == nil || !strings.Contains(warning.Message, "spec.replicas") {
			t.Errorf("conditions %+v", conditions)
		}
		c.api.Edit("orders", func(o *v1alpha1.KafkaTopic) { o.Spec.Partitions = 2 })
		c.settle()
		if got := c.ready("orders"); !strings.HasPrefix(got, "False Refused") || !strings.Contains(got, "declare 3 or more") {
			t.Error(got)
		}
		before := c.api.Writes()
		time.Sleep(time.Hour)
		if now := c.api.Writes(); now != before {
			t.Errorf("%d writes in an hour in which nothing has changed", now-before)
		}
		c.api.Edit("orders", func(o *v1alpha1.KafkaTopic) { o.Spec.Partitions = 4 })
		c.settle()
		if got := c.ready("orders"); !strings.HasPrefix(got, "True") || len(c.topic("orders").Partitions) != 4 {
			t.Error(got)
		}
	})
}

func TestTroubleOfTheCluster(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.trouble.Store(true)
		c.apply("orders", v1alpha1.KafkaTopicSpec{})
		c.settle()
		if got := c.ready("orders"); !strings.HasPrefix(got, "Unknown Trouble") || !strings.Contains(got, "does not answer") {
			t.Error(got)
		}
		c.trouble.Store(false)
		c.settle()
		if got := c.ready("orders"); !strings.HasPrefix(got, "True") {
			t.Error(got)
		}
	})
}

func TestQuietClusterWritesNothing(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.apply("orders", v1alpha1.KafkaTopicSpec{})
		c.apply("another", v1alpha1.KafkaTopicSpec{TopicName: "orders"})
		c.apply("-invalid-", v1alpha1.KafkaTopicSpec{TopicName: "no/topic"})
		c.create("bills", 1, nil)
		c.settle()
		before := c.api.Writes()
		time.Sleep(6 * time.Hour)
		c.restart()
		c.settle()
		if now := c.api.Writes(); now != before {
			t.Errorf("%d writes in quiet hours", now-before)
		}
	})
}

// What a client does at the very moment in which its topic is declared is not undone.
func TestClientMeddles(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		meddle := func(change func()) { c.meddle.Store(&change) }
		meddle(func() { c.drop("orders") })
		c.create("orders", 1, nil)
		c.settle()
		if c.topic("orders") != nil || c.api.Find("orders") != nil {
			t.Error("a topic is back that was deleted before its resource was announced")
		}
		meddle(func() { c.configure("orders", "retention.ms", "7") })
		c.create("orders", 1, nil)
		c.settle()
		if got := c.topic("orders").Config["retention.ms"]; got != "7" || c.api.Find("orders").Spec.Config == nil {
			t.Errorf("the change of a client is lost: %q", got)
		}
		meddle(func() { c.drop("orders") })
		c.api.Edit("orders", func(o *v1alpha1.KafkaTopic) { o.Spec.Partitions = 2 })
		c.settle()
		if c.topic("orders") != nil || c.api.Find("orders") != nil {
			t.Error("a topic is back that was deleted while its resource was changed")
		}
	})
}
