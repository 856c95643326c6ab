package topics_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/topics"
)

func (c *cluster) state(id uuid.UUID) assignment.TopicState {
	row, found := c.term.Assignment().Topic(id)
	if !found {
		return "unknown"
	}
	return row.State
}

func TestDeletedResourceKeepsData(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{KeepDeleted: topics.DefaultKeepDeleted}, func(c *cluster) {
		c.apply("orders", v1alpha1.KafkaTopicSpec{Partitions: 2})
		c.settle()
		first := c.topic("orders").ID
		c.delete("orders")
		c.settle()
		if c.topic("orders") != nil || c.state(first) != assignment.SoftDeleted || c.api.Find("orders") != nil {
			t.Fatalf("after the deletion the topic is %s", c.state(first))
		}
		if !c.api.Told("TopicKept", first.String()) {
			t.Error("no event tells how to get the records back")
		}

		c.apply("orders", v1alpha1.KafkaTopicSpec{Partitions: 1})
		c.settle()
		second := c.topic("orders")
		if second == nil || second.ID == first || len(second.Partitions) != 1 {
			t.Fatalf("a new resource made %+v", second)
		}
		c.produce("orders")

		c.api.Edit("orders", func(o *v1alpha1.KafkaTopic) {
			o.Spec.Partitions = 2
			metav1.SetMetaDataAnnotation(&o.ObjectMeta, topics.TopicIDAnnotation, first.String())
		})
		c.settle()
		if c.state(first) != assignment.Live || c.state(second.ID) != assignment.SoftDeleted {
			t.Errorf("the named data is %s, the other %s", c.state(first), c.state(second.ID))
		}
		if got := c.ready("orders"); !strings.HasPrefix(got, "True") || c.api.Find("orders").Status.TopicID != first.String() {
			t.Errorf("%s, topic id %s", got, c.api.Find("orders").Status.TopicID)
		}
		if config := c.topic("orders").Config; config["kaas.cleanup.paused"] != "true" {
			t.Errorf("the cleanup of the restored topic is not paused: %v", config)
		}
		time.Sleep(25 * time.Hour)
		if state := c.state(second.ID); state == assignment.SoftDeleted {
			t.Error("the data is kept for longer than a day")
		}
	})
}

// kaas topics restore sends this request.
func TestTopicThatAClientRestoresGetsAResource(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{KeepDeleted: topics.DefaultKeepDeleted}, func(c *cluster) {
		c.apply("orders", v1alpha1.KafkaTopicSpec{Partitions: 2})
		c.settle()
		id := c.topic("orders").ID
		c.delete("orders")
		c.settle()
		c.restoreAsClient("orders", id.String())
		c.settle()
		o := c.api.Find("orders")
		if c.state(id) != assignment.Live || o == nil || o.Spec.Partitions != 2 || o.Status.TopicID != id.String() {
			t.Errorf("the restored topic is %s, with the resource %+v", c.state(id), o)
		}
	})
}

func TestDeletionAtOnce(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.apply("orders", v1alpha1.KafkaTopicSpec{})
		c.settle()
		id := c.topic("orders").ID
		c.delete("orders")
		c.settle()
		if state := c.state(id); state != assignment.Deleting {
			t.Errorf("the topic is %s", state)
		}
	})
}

func TestDeletedKindDeletesNoTopic(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.apply("my-orders", v1alpha1.KafkaTopicSpec{TopicName: "orders", Config: v1alpha1.TopicConfig{"retentionMs": v1alpha1.TextValue("5")}}, "team", "billing")
		c.settle()
		id := c.topic("orders").ID
		c.api.DeleteKind(time.Second)
		c.settle()
		if state := c.state(id); state != assignment.Live {
			t.Fatalf("without the kind the topic is %s", state)
		}
		c.api.Refuse(nil)
		c.settle()
		o := c.api.Find("my-orders")
		if o == nil {
			t.Fatal("the resource was not written again")
		}
		if _, kept := o.Spec.Config["retentionMs"]; !kept || o.Annotations["team"] != "billing" || o.Spec.TopicName != "orders" || o.Status.TopicID != id.String() {
			t.Errorf("the new resource is %+v", o)
		}
		if !c.api.Told("WrittenBack", "orders") {
			t.Error("no event tells of it")
		}
	})
}

// `kubectl replace --force` deletes the kind, and makes it again at once.
func TestKindThatIsMadeAnewDeletesNoTopic(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.apply("orders", v1alpha1.KafkaTopicSpec{})
		c.settle()
		id := c.topic("orders").ID
		c.api.DeleteKind(50 * time.Millisecond)
		time.Sleep(300 * time.Millisecond)
		c.api.Refuse(nil)
		c.settle()
		if state := c.state(id); state != assignment.Live || c.api.Find("orders") == nil {
			t.Errorf("the topic is %s, its resource %+v", state, c.api.Find("orders"))
		}
	})
}

func TestUnseenDeletionDeletesNoTopic(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.apply("orders", v1alpha1.KafkaTopicSpec{})
		c.apply("bills", v1alpha1.KafkaTopicSpec{})
		c.settle()
		orders, bills := c.topic("orders").ID, c.topic("bills").ID
		c.api.Lose("orders", nil)
		c.settle()
		former := c.api.Find("bills")
		c.api.Lose("bills", &v1alpha1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Name: "bills", Namespace: namespace}})
		c.settle()
		if c.state(orders) != assignment.Live || c.state(bills) != assignment.Live {
			t.Errorf("the topics are %s and %s", c.state(orders), c.state(bills))
		}
		if got := c.ready("orders"); !strings.HasPrefix(got, "True") || !c.api.Told("WrittenBack", "orders") {
			t.Errorf("the lost resource: %s", got)
		}
		if o := c.api.Find("bills"); o.UID == former.UID || o.Status.TopicID != bills.String() {
			t.Errorf("the new resource is %+v", o)
		}
	})
}

// The term ends between the two checks of a deletion.
func TestInterruptedDeletionIsForgotten(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.apply("orders", v1alpha1.KafkaTopicSpec{})
		c.settle()
		id := c.topic("orders").ID
		c.delete("orders")
		time.Sleep(time.Second)
		c.restart()
		c.settle()
		if got := c.ready("orders"); c.state(id) != assignment.Live || !strings.HasPrefix(got, "True") {
			t.Errorf("the topic is %s, its resource %s", c.state(id), got)
		}
	})
}

func TestTopicPassesToOtherResource(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.apply("orders", v1alpha1.KafkaTopicSpec{})
		c.settle()
		c.apply("another", v1alpha1.KafkaTopicSpec{TopicName: "orders"})
		c.settle()
		id := c.topic("orders").ID
		if got := c.ready("another"); !strings.HasPrefix(got, "False ResourceConflict") || !strings.Contains(got, "KafkaTopic orders") {
			t.Errorf("the second resource: %s", got)
		}
		c.delete("orders")
		c.settle()
		if got := c.ready("another"); c.state(id) != assignment.Live || !strings.HasPrefix(got, "True") {
			t.Errorf("the topic is %s, its other resource %s", c.state(id), got)
		}
		c.delete("another")
		c.settle()
		if state := c.state(id); state != assignment.Deleting {
			t.Errorf("after the deletion of both the topic is %s", state)
		}
	})
}

func TestMissingData(t *testing.T) {
	api := afterAnotherVolume(t, nil)
	inCluster(t, api, topics.Options{}, func(c *cluster) {
		if got := c.ready("orders"); !strings.HasPrefix(got, "False DataMissing") || c.topic("orders") != nil || !api.Told("DataMissing", "right volume") {
			t.Errorf("%s; the topic is %+v", got, c.topic("orders"))
		}
		api.Edit("orders", func(o *v1alpha1.KafkaTopic) {
			metav1.SetMetaDataAnnotation(&o.ObjectMeta, topics.StartEmptyAnnotation, "true")
		})
		c.settle()
		if got := c.ready("orders"); !strings.HasPrefix(got, "True") || api.Find("orders").Status.TopicID != c.topic("orders").ID.String() {
			t.Error(got)
		}
	})
}

func TestOutageDuringDeletion(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.apply("orders", v1alpha1.KafkaTopicSpec{})
		c.settle()
		id := c.topic("orders").ID
		c.delete("orders")
		c.api.Refuse(errors.New("connection refused"))
		c.settle()
		if state := c.state(id); state != assignment.Live {
			t.Errorf("while nobody knows whether it was meant the topic is %s", state)
		}
		c.api.Refuse(nil)
		c.settle()
		if state := c.state(id); state != assignment.Deleting || c.api.Find("orders") != nil {
			t.Errorf("afterwards the topic is %s", state)
		}
	})
}

// API servers forget events after an hour. The records are there for a day.
func TestEventsNameSoftDeletedDataUntilItIsPurged(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{KeepDeleted: topics.DefaultKeepDeleted}, func(c *cluster) {
		c.apply("orders", v1alpha1.KafkaTopicSpec{})
		c.settle()
		id := c.topic("orders").ID
		c.delete("orders")
		c.settle()
		for range 20 {
			c.api.ForgetEvents()
			time.Sleep(time.Hour)
			if !c.api.Told("TopicKept", id.String()) {
				t.Fatal("no event of the last hour tells how to get the records back")
			}
		}
		time.Sleep(5 * time.Hour)
		c.api.ForgetEvents()
		time.Sleep(2 * time.Hour)
		if c.api.Told("TopicKept", id.String()) {
			t.Error("an event tells of records that are gone")
		}
	})
}
