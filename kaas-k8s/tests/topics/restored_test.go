package topics_test

import (
	"maps"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/uuid"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/topics"
)

// withoutStatus restores the resource orders into another API server, as Velero does.
func withoutStatus(t *testing.T, from *apiServer) *apiServer {
	t.Helper()
	api, o := newAPIServer(), from.Find("orders")
	err := api.Restore(&v1alpha1.KafkaTopicList{ListMeta: metav1.ListMeta{ResourceVersion: "1"}, Items: []v1alpha1.KafkaTopic{{
		ObjectMeta: metav1.ObjectMeta{
			Name: o.Name, Namespace: namespace, UID: types.UID(uuid.NewString()), ResourceVersion: "1", Generation: 1, Labels: o.Labels, Annotations: o.Annotations,
		},
		Spec: o.Spec,
	}}})
	if err != nil {
		t.Fatal(err)
	}
	return api
}

// expectRecordsMissing starts a cluster on a volume, and checks the warning after a change.
func expectRecordsMissing(t *testing.T, when string, api *apiServer, volume string, want bool, change func(*cluster)) {
	t.Helper()
	var reported atomic.Int32
	inCluster(t, api, topics.Options{Report: func(all []declare.Problem) { reported.Store(int32(len(all))) }}, func(c *cluster) {
		if change != nil {
			change(c)
			c.settle()
		}
		c.expectReady(when, "orders", "True")
		if shown := meta.IsStatusConditionTrue(api.Find("orders").Status.Conditions, "RecordsMissing"); shown != want || (reported.Load() == 1) != want {
			c.t.Errorf("%s: the condition is %t, with %d problems, want %t", when, shown, reported.Load(), want)
		}
	}, "--data-dir", volume)
}

func TestRestoreWithoutStatusWarnsOfMissingRecords(t *testing.T) {
	original, full, empty := newAPIServer(), t.TempDir(), t.TempDir()
	expectRecordsMissing(t, "at first", original, full, false, func(c *cluster) { c.apply("orders", v1alpha1.KafkaTopicSpec{}) })
	expectRecordsMissing(t, "with the volume", withoutStatus(t, original), full, false, nil)
	restored := withoutStatus(t, original)
	expectRecordsMissing(t, "with an empty volume", restored, empty, true, func(c *cluster) { c.restart() })
	restored = withoutStatus(t, restored)
	expectRecordsMissing(t, "after a second restore", restored, empty, true, nil)
	expectRecordsMissing(t, "once the right volume is back", restored, full, false, nil)

	expectRecordsMissing(t, "once it is dismissed", withoutStatus(t, original), empty, false, func(c *cluster) {
		c.api.Edit("orders", func(o *v1alpha1.KafkaTopic) {
			maps.DeleteFunc(o.Annotations, func(key, _ string) bool { return strings.HasPrefix(key, "served.kaas.rs/") })
		})
		c.settle()
		// The exported manifest is applied again.
		c.api.Edit("orders", func(o *v1alpha1.KafkaTopic) { maps.Copy(o.Annotations, original.Find("orders").Annotations) })
	})
}

func TestRestoredResourceOfAClientsTopicWarnsToo(t *testing.T) {
	original := newAPIServer()
	expectRecordsMissing(t, "at first", original, t.TempDir(), false, func(c *cluster) { c.create("orders", 1, nil) })
	expectRecordsMissing(t, "with an empty volume", withoutStatus(t, original), t.TempDir(), true, nil)
}

func TestGuardsOutlastARestoreWithoutStatus(t *testing.T) {
	const paused = "kaas.cleanup.paused"
	for _, gitWins := range []bool{false, true} {
		original, volume, o := newAPIServer(), t.TempDir(), topics.Options{GitWins: gitWins, KeepDeleted: topics.DefaultKeepDeleted}
		inCluster(t, original, o, func(c *cluster) {
			c.apply("orders", retaining(1, "1000"))
			c.settle()
			c.delete("orders")
			c.settle()
			c.apply("orders", retaining(1, "1000"), protection, "true")
			c.settle()
			c.annotate("orders", v1alpha1.AnnotationPause, "true") // the resource does not learn of the next change
			c.settle()
			c.failUnlessCanceled(c.tryConfig("orders", map[string]string{"retention.ms": "1000", paused: "true"}))
		}, "--data-dir", volume)
		// In the second round, the resource is older than the one that has followed the pause.
		for round := range 2 {
			api := withoutStatus(t, original)
			inCluster(t, api, o, func(c *cluster) {
				c.annotate("orders", v1alpha1.AnnotationPause, "false")
				c.settle()
				c.expectViolation("orders", c.tryDrop("orders"), c.tryDrop("orders"))
				if gitWins {
					c.expectViolation("orders", c.tryRetention("orders", "5"))
				}
				if c.topic("orders").Config[paused] != "true" {
					c.t.Errorf("gitWins %t, round %d: retention is on again", gitWins, round)
				}
				if !meta.IsStatusConditionTrue(api.Find("orders").Status.Conditions, "RecordsExpiring") {
					c.t.Error("nothing says that the earlier records expire")
				}
			}, "--data-dir", volume)
		}
	}
}
