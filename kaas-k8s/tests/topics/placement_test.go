package topics_test

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/topics"
)

// withVolumes are flags for a broker with the volumes default, bulk and old, which is cordoned.
func withVolumes(t *testing.T) []string {
	t.Helper()
	return []string{"--data-dir", t.TempDir(), "--log-dirs", "bulk=" + t.TempDir() + ",old=" + t.TempDir() + ":cordoned"}
}

func (c *cluster) annotate(name, key, value string) {
	c.api.Edit(name, func(o *v1alpha1.KafkaTopic) { metav1.SetMetaDataAnnotation(&o.ObjectMeta, key, value) })
}

func TestTopicMovesToAnotherVolume(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.apply("orders", v1alpha1.KafkaTopicSpec{Partitions: 2, Storage: &v1alpha1.TopicStorage{Volumes: []string{"default"}}})
		c.settle()
		c.failUnlessCanceled(c.client.ProduceSync(c.t.Context(), &kgo.Record{Topic: "orders", Value: []byte("one")}).FirstErr())
		if status := c.api.Find("orders").Status; status.Volume != "default" || status.PartitionsOutsideSpec != 0 {
			t.Errorf("status before: %+v", status)
		}
		c.annotate("orders", topics.MigrateAnnotation, "old")
		c.settle()
		if got := c.warning("orders"); !strings.HasPrefix(got, "InvalidVolumeBinding: the volume old is cordoned") || !strings.HasPrefix(c.ready("orders"), "True") {
			t.Errorf("%s; %s", got, c.ready("orders"))
		}
		c.annotate("orders", topics.MigrateAnnotation, "bulk")
		c.settle()
		status := c.api.Find("orders").Status
		if status.Volume != "bulk" || status.VolumeAssignments["1"] != "bulk" || status.PartitionsToMove != 0 || status.PartitionsOutsideSpec != 2 {
			t.Errorf("status after: %+v", status)
		}
		if got := c.warning("orders"); !strings.Contains(got, "remove the annotation "+topics.MigrateAnnotation) {
			t.Error(got)
		}
		c.client.AddConsumeTopics("orders")
		if records := c.client.PollRecords(c.t.Context(), 1).Records(); len(records) != 1 || string(records[0].Value) != "one" {
			t.Errorf("%d records on the new volume", len(records))
		}
		before := c.api.Writes()
		time.Sleep(time.Hour)
		if now := c.api.Writes(); now != before {
			t.Errorf("%d writes in an hour in which nothing has moved", now-before)
		}
	}, withVolumes(t)...)
}

func TestTopicOnVolumesThatItNames(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.apply("orders", v1alpha1.KafkaTopicSpec{Partitions: 2, Storage: &v1alpha1.TopicStorage{Volumes: []string{"blk"}}})
		c.settle()
		if got := c.ready("orders"); !strings.HasPrefix(got, `False InvalidVolumeBinding: spec.storage.volumes names "blk", and the volumes are default, bulk, old`) {
			t.Error(got)
		}
		c.api.Edit("orders", func(o *v1alpha1.KafkaTopic) {
			o.Spec.Storage = &v1alpha1.TopicStorage{VolumeSelector: map[string]string{"class": "gold"}}
		})
		c.settle()
		if got := c.ready("orders"); !strings.HasPrefix(got, "False InvalidVolumeBinding: no volume has all labels of spec.storage.volumeSelector, and the volumes are default") {
			t.Error(got)
		}
		c.api.Edit("orders", func(o *v1alpha1.KafkaTopic) { o.Spec.Storage = &v1alpha1.TopicStorage{Volumes: []string{"bulk"}} })
		c.settle()
		if status := c.api.Find("orders").Status; !strings.HasPrefix(c.ready("orders"), "True") || status.Volume != "bulk" {
			t.Errorf("%s; status %+v", c.ready("orders"), status)
		}
		// What a client changes shows in the same field.
		c.configure("orders", "kaas.volumes", "default, bulk")
		c.settle()
		if o := c.api.Find("orders"); strings.Join(o.Spec.Storage.Volumes, " ") != "default bulk" || len(o.Spec.Config) != 0 || !strings.HasPrefix(c.ready("orders"), "True") {
			t.Errorf("%s; spec %+v", c.ready("orders"), o.Spec)
		}
	}, withVolumes(t)...)
}
