package topics_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/topics"
)

// afterAnotherVolume returns an API server with the resource orders, whose status has an unknown id.
func afterAnotherVolume(t *testing.T, annotations map[string]string) *apiServer {
	t.Helper()
	api := newAPIServer()
	err := api.Restore(&v1alpha1.KafkaTopicList{ListMeta: metav1.ListMeta{ResourceVersion: "1"}, Items: []v1alpha1.KafkaTopic{{
		ObjectMeta: metav1.ObjectMeta{Name: "orders", Namespace: namespace, UID: "old", ResourceVersion: "1", Generation: 1, Annotations: annotations},
		Status:     v1alpha1.KafkaTopicStatus{TopicID: uuid.NewString(), TopicName: "orders"},
	}}})
	if err != nil {
		t.Fatal(err)
	}
	return api
}

// expectMetadata asks for a topic as a producer does, and compares the error and the broker's
// problems.
func (c *cluster) expectMetadata(topic string, want error, problem string) {
	c.t.Helper()
	request := kmsg.NewPtrMetadataRequest()
	request.Topics, request.AllowAutoTopicCreation = []kmsg.MetadataRequestTopic{{Topic: &topic}}, true
	response, err := request.RequestWith(c.t.Context(), c.client.SeedBrokers()[0])
	c.failUnlessCanceled(err)
	if got := kerr.ErrorForCode(response.Topics[0].ErrorCode); !errors.Is(got, want) || (c.topic(topic) == nil) != (want != nil) {
		c.t.Errorf("Metadata for %s: %v, want %v; the topic is %+v", topic, got, want, c.topic(topic))
	}
	if got := strings.Join(c.broker.Report().Problems, "\n"); !strings.Contains(got, problem) || problem == "" && got != "" {
		c.t.Errorf("the problems are %q, want %q", got, problem)
	}
}

func TestTopicWithMissingDataIsNotCreatedAutomatically(t *testing.T) {
	const missing = "topic orders: the volume lacks the data"
	for name, test := range map[string]struct {
		annotations map[string]string
		want        error
		problem     string
	}{
		"managed":             {nil, kerr.UnknownTopicOrPartition, missing},
		"paused":              {map[string]string{"kaas.rs/pause-reconciliation": "true"}, kerr.UnknownTopicOrPartition, missing},
		"an invalid topic id": {map[string]string{topics.TopicIDAnnotation: "?"}, kerr.UnknownTopicOrPartition, missing},
		"unmanaged":           {map[string]string{v1alpha1.AnnotationManaged: "false"}, nil, ""},
		"given up":            {map[string]string{topics.StartEmptyAnnotation: "true"}, nil, ""},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, afterAnotherVolume(t, test.annotations), topics.Options{}, func(c *cluster) {
				c.expectMetadata("orders", test.want, test.problem)
				c.expectMetadata("other", nil, test.problem)
				c.delete("orders")
				c.settle()
				c.expectMetadata("orders", nil, "")
			})
		})
	}
}

func TestMissingDataOutlastsARetryAndARestart(t *testing.T) {
	api, volume := newAPIServer(), t.TempDir()
	expectRecordsMissing(t, "at first", api, t.TempDir(), false, func(c *cluster) { c.apply("orders", v1alpha1.KafkaTopicSpec{}) })
	for start := range 2 {
		inCluster(t, api, topics.Options{}, func(c *cluster) {
			for try := range 2 {
				c.expectMetadata("orders", kerr.UnknownTopicOrPartition, "topic orders: the volume lacks the data")
				api.Edit("orders", func(o *v1alpha1.KafkaTopic) { o.Spec = retaining(1, fmt.Sprint(1000+2*start+try)) })
				c.settle()
				c.expectReady("after another sync", "orders", "False DataMissing")
			}
		}, "--data-dir", volume)
	}
	expectRecordsMissing(t, "after a restore", withoutStatus(t, api), volume, true, nil)
}

func TestAutomaticCreationWaitsForTheFirstList(t *testing.T) {
	api, unavailable := afterAnotherVolume(t, nil), errors.New("connection refused")
	api.Refuse(unavailable)
	inCluster(t, api, topics.Options{}, func(c *cluster) {
		c.create("explicit", 1, nil)
		c.expectMetadata("explicit", nil, "")
		c.expectMetadata("orders", kerr.LeaderNotAvailable, "has read the declared topics")
		api.Refuse(nil)
		c.settle()
		api.Refuse(unavailable) // what has been read stays valid
		c.settle()
		c.expectMetadata("orders", kerr.UnknownTopicOrPartition, "the volume lacks")
		c.expectMetadata("other", nil, "the volume lacks")
	})
}

func TestAutomaticCreationNeedsNoCRD(t *testing.T) {
	api := newAPIServer()
	api.DeleteKind(0)
	inCluster(t, api, topics.Options{}, func(c *cluster) { c.expectMetadata("orders", nil, "") })
}

func TestWrongAnnotationLeavesALiveTopic(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.apply("orders", v1alpha1.KafkaTopicSpec{})
		c.settle()
		id := c.topic("orders").ID
		c.api.Edit("orders", func(o *v1alpha1.KafkaTopic) {
			metav1.SetMetaDataAnnotation(&o.ObjectMeta, topics.TopicIDAnnotation, uuid.NewString())
		})
		c.settle()
		c.expectReady("with the annotation", "orders", "False DataMissing")
		if c.expectMetadata("orders", nil, ""); c.topic("orders").ID != id {
			t.Error("the topic was replaced")
		}
	})
}
