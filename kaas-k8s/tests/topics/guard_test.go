package topics_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/topics"
)

const protection = v1alpha1.AnnotationDeletionProtection

func answer(code int16, message *string) error {
	if code == 0 {
		return nil
	}
	return fmt.Errorf("%w %s", kerr.ErrorForCode(code), *message)
}

func (c *cluster) tryDrop(name string) error {
	request := kmsg.NewPtrDeleteTopicsRequest()
	request.Topics = []kmsg.DeleteTopicsRequestTopic{{Topic: &name}}
	response, err := request.RequestWith(c.t.Context(), c.client)
	c.failUnlessCanceled(err)
	return answer(response.Topics[0].ErrorCode, response.Topics[0].ErrorMessage)
}

func (c *cluster) tryGrow(name string, partitions int32) error {
	request := kmsg.NewPtrCreatePartitionsRequest()
	request.Topics = []kmsg.CreatePartitionsRequestTopic{{Topic: name, Count: partitions}}
	response, err := request.RequestWith(c.t.Context(), c.client)
	c.failUnlessCanceled(err)
	return answer(response.Topics[0].ErrorCode, response.Topics[0].ErrorMessage)
}

func (c *cluster) tryRetention(name, value string) error {
	return c.tryConfig(name, map[string]string{"retention.ms": value})
}

func (c *cluster) tryConfig(name string, config map[string]string) error {
	resource := kmsg.AlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name}
	for key, value := range config {
		resource.Configs = append(resource.Configs, kmsg.AlterConfigsRequestResourceConfig{Name: key, Value: &value})
	}
	request := kmsg.NewPtrAlterConfigsRequest()
	request.Resources = []kmsg.AlterConfigsRequestResource{resource}
	response, err := request.RequestWith(c.t.Context(), c.client)
	c.failUnlessCanceled(err)
	return answer(response.Resources[0].ErrorCode, response.Resources[0].ErrorMessage)
}

func (c *cluster) expectViolation(resource string, errs ...error) {
	c.t.Helper()
	for i, err := range errs {
		if !errors.Is(err, kerr.PolicyViolation) || !strings.Contains(err.Error(), "KafkaTopic kafka/"+resource) {
			c.t.Errorf("request %d: %v", i, err)
		}
	}
}

func retaining(partitions int32, ms string) v1alpha1.KafkaTopicSpec {
	return v1alpha1.KafkaTopicSpec{Partitions: partitions, Config: v1alpha1.TopicConfig{"retention.ms": v1alpha1.TextValue(ms)}}
}

func TestGitWins(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{GitWins: true}, func(c *cluster) {
		spec := retaining(1, "1000")
		spec.TopicName = "orders"
		c.apply("my-orders", spec)
		c.settle()
		c.api.Refuse(errors.New("connection refused"))
		c.restart()
		c.settle()
		c.expectViolation("my-orders", c.tryDrop("orders"), c.tryGrow("orders", 2), c.tryRetention("orders", "5"))
		c.failUnlessCanceled(c.tryRetention("orders", "1000")) // changes nothing
		c.api.Refuse(nil)

		c.api.Edit("my-orders", func(o *v1alpha1.KafkaTopic) { o.Spec.Partitions = 3 })
		c.settle()
		if got := len(c.topic("orders").Partitions); got != 3 {
			c.t.Errorf("the resource has made %d partitions", got)
		}

		c.annotate("my-orders", v1alpha1.AnnotationPause, "true")
		c.settle()
		c.failUnlessCanceled(c.tryRetention("orders", "5"))
		c.annotate("my-orders", v1alpha1.AnnotationPause, "false")
		c.settle()
		if got := c.topic("orders").Config["retention.ms"]; got != "1000" {
			c.t.Errorf("after the pause retention.ms is %s", got)
		}

		c.api.Refuse(errors.New("connection refused"))
		c.restart()
		c.api.Lose("my-orders", nil)
		c.api.Refuse(nil)
		c.settle()
		c.expectViolation("my-orders", c.tryDrop("orders"))

		c.delete("my-orders")
		c.settle()
		if c.topic("orders") != nil {
			c.t.Error("the topic has outlived its resource")
		}
	})
}

func TestGitWinsKeepsCleanupPaused(t *testing.T) {
	const paused = "kaas.cleanup.paused"
	for _, declared := range []string{"", "false", "true"} {
		inCluster(t, newAPIServer(), topics.Options{GitWins: true}, func(c *cluster) {
			spec := retaining(1, "1000")
			if declared != "" {
				spec.Config[paused] = v1alpha1.TextValue(declared)
			}
			c.apply("orders", spec)
			// A restore also changes the stored topic without its resource.
			c.settle()
			c.annotate("orders", v1alpha1.AnnotationPause, "true")
			c.settle()
			c.failUnlessCanceled(c.tryConfig("orders", map[string]string{"retention.ms": "5", paused: "true"}))
			c.annotate("orders", v1alpha1.AnnotationPause, "false")
			c.settle()
			c.restart()
			c.settle()
			if got := c.topic("orders").Config; got[paused] != "true" || got["retention.ms"] != "1000" {
				c.t.Errorf("declared %q: the settings are %v", declared, got)
			}
			c.expectViolation("orders", c.tryRetention("orders", "5"))
			if err := c.tryRetention("orders", "1000"); declared == "true" {
				c.expectViolation("orders", err)
				return
			}
			c.settle()
			if got := c.topic("orders").Config[paused]; got != declared {
				c.t.Errorf("declared %q: after the resumption it is %q", declared, got)
			}
			c.expectViolation("orders", c.tryConfig("orders", map[string]string{"retention.ms": "1000", paused: "true"}))
		})
	}
}

func TestGitWinsLeavesTopicsOfClients(t *testing.T) {
	for name, adopt := range map[string]func(o *v1alpha1.KafkaTopic){
		"kubectl apply": func(o *v1alpha1.KafkaTopic) {
			metav1.SetMetaDataAnnotation(&o.ObjectMeta, corev1.LastAppliedConfigAnnotation, "{}")
		},
		"server-side apply": func(o *v1alpha1.KafkaTopic) {
			o.ManagedFields = []metav1.ManagedFieldsEntry{{Manager: "flux", Operation: metav1.ManagedFieldsOperationApply}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, newAPIServer(), topics.Options{GitWins: true}, func(c *cluster) {
				c.create("scratch", 1, nil)
				c.create("orders", 1, nil)
				c.settle()
				c.failUnlessCanceled(errors.Join(c.tryGrow("scratch", 2), c.tryRetention("scratch", "5"), c.tryDrop("scratch")))
				c.api.Edit("orders", adopt)
				c.settle()
				c.expectViolation("orders", c.tryDrop("orders"))
			})
		})
	}
}

func TestChangeOfAClientMakesAnEvent(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.apply("orders", retaining(1, "1000"))
		c.settle()
		for _, step := range []struct {
			do           func()
			reason, text string
		}{
			{func() { c.failUnlessCanceled(c.tryGrow("orders", 2)) }, "ChangedByClient", "partitions from 1 to 2"},
			{func() { c.configure("orders", "retention.ms", "") }, "ChangedByClient", `retention.ms from "1000" to the default`},
			{func() { c.drop("orders") }, "DeletedByClient", "orders"},
		} {
			step.do()
			c.settle()
			if !c.api.Told(step.reason, step.text) {
				c.t.Errorf("no event %s says %s", step.reason, step.text)
			}
		}
	})
}

func TestDeletionProtection(t *testing.T) {
	for name, happens := range map[string]func(c *cluster){
		"deleted":             func(c *cluster) { c.settle(); c.delete("orders") },
		"deleted at once":     func(c *cluster) { c.delete("orders") },
		"deleted, a new term": func(c *cluster) { c.settle(); c.delete("orders"); c.restart() },
		"with a refused spec": func(c *cluster) {
			c.api.Edit("orders", func(o *v1alpha1.KafkaTopic) { o.Spec = retaining(1, "soon") })
		},
		"unmanaged and deleted": func(c *cluster) { c.annotate("orders", v1alpha1.AnnotationManaged, "false"); c.delete("orders") },
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
				c.apply("orders", v1alpha1.KafkaTopicSpec{})
				c.settle()
				id := c.topic("orders").ID
				c.annotate("orders", protection, "yes")
				happens(c)
				c.settle()
				if o := c.api.Find("orders"); c.state(id) != assignment.Live || o == nil || !v1alpha1.IsProtected(o) {
					c.t.Fatalf("the topic is %s, its resource %+v", c.state(id), o)
				}
				c.expectViolation("orders", c.tryDrop("orders"))

				c.api.Edit("orders", func(o *v1alpha1.KafkaTopic) { o.Annotations = nil })
				c.settle()
				c.delete("orders")
				c.settle()
				if c.state(id) == assignment.Live {
					c.t.Error("without protection the topic stays")
				}
			})
		})
	}
}

func TestProtectedTopicMakesNoWay(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{KeepDeleted: time.Hour}, func(c *cluster) {
		c.apply("orders", v1alpha1.KafkaTopicSpec{})
		c.settle()
		kept := c.topic("orders").ID
		c.delete("orders")
		c.settle()
		c.apply("orders", v1alpha1.KafkaTopicSpec{}, protection, "true")
		c.settle()
		c.annotate("orders", topics.TopicIDAnnotation, kept.String())
		c.settle()
		if got := c.ready("orders"); c.state(kept) != assignment.SoftDeleted || !strings.Contains(got, "protected") {
			c.t.Errorf("the old topic is %s; %s", c.state(kept), got)
		}
	})
}

var suspensions = []struct{ annotation, value, condition string }{
	{"strimzi.io/managed", "false", "Unmanaged"},
	{"kaas.rs/managed", "False", "Unmanaged"},
	{"strimzi.io/pause-reconciliation", "true", "ReconciliationPaused"},
	{"kaas.rs/pause-reconciliation", "true", "ReconciliationPaused"},
}

func TestSuspendedResourceChangesNothing(t *testing.T) {
	for _, s := range suspensions {
		inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
			c.apply("never", v1alpha1.KafkaTopicSpec{}, s.annotation, s.value)
			c.apply("orders", retaining(1, "1000"))
			c.settle()
			c.annotate("orders", s.annotation, s.value)
			c.api.Edit("orders", func(o *v1alpha1.KafkaTopic) { o.Spec.Partitions = 3 })
			c.configure("orders", "segment.ms", "600000")
			c.settle()
			o := c.api.Find("orders")
			if c.topic("never") != nil || len(c.topic("orders").Partitions) != 1 || len(o.Spec.Config) != 1 ||
				!meta.IsStatusConditionTrue(o.Status.Conditions, s.condition) || !strings.HasPrefix(c.ready("orders"), "Unknown "+s.condition) {
				c.t.Errorf("%s: the resource is %+v", s.annotation, o)
			}

			c.drop("orders")
			time.Sleep(3 * time.Hour) // the cluster forgets the topic
			if c.api.Find("orders") == nil || c.topic("orders") != nil {
				c.t.Fatalf("%s: after a client's deletion the resource is gone, or the topic is back", s.annotation)
			}
			c.api.Edit("orders", func(o *v1alpha1.KafkaTopic) { o.Annotations = nil })
			c.settle()
			if o = c.api.Find("orders"); o.Status.PartitionCount != 3 || len(o.Status.Conditions) != 1 || !strings.HasPrefix(c.ready("orders"), "True") {
				c.t.Errorf("%s: resumed, the status is %+v", s.annotation, o.Status)
			}
		})
	}
}

func TestDeletionOfASuspendedResourceLeavesTheTopic(t *testing.T) {
	for name, deletion := range map[string]func(c *cluster){
		"at once": func(c *cluster) { c.delete("orders") },
		"unseen":  func(c *cluster) { c.settle(); c.api.Lose("orders", nil) },
	} {
		for _, s := range suspensions {
			inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
				c.apply("orders", v1alpha1.KafkaTopicSpec{})
				c.settle()
				id := c.topic("orders").ID
				c.annotate("orders", s.annotation, s.value)
				deletion(c)
				c.settle()
				c.restart()
				c.settle()
				if c.state(id) != assignment.Live || c.api.Find("orders") != nil || !c.api.Told("TopicReleased", "orders") {
					c.t.Errorf("%s, %s: the topic is %s, its resource %+v", s.annotation, name, c.state(id), c.api.Find("orders"))
				}
				c.apply("renamed", v1alpha1.KafkaTopicSpec{TopicName: "orders"})
				c.settle()
				if got := c.api.Find("renamed").Status.TopicID; got != id.String() || !strings.HasPrefix(c.ready("renamed"), "True") {
					c.t.Errorf("%s, %s: another resource has the topic %s: %s", s.annotation, name, got, c.ready("renamed"))
				}
			})
		}
	}
}

func TestUnmanagedResourceGivesWay(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.apply("old", v1alpha1.KafkaTopicSpec{TopicName: "orders"})
		c.settle()
		c.annotate("old", v1alpha1.AnnotationManaged, "false")
		c.apply("young", v1alpha1.KafkaTopicSpec{TopicName: "orders", Partitions: 2})
		c.settle()
		c.delete("old")
		c.settle()
		if row := c.topic("orders"); row == nil || len(row.Partitions) != 2 || !strings.HasPrefix(c.ready("young"), "True") {
			c.t.Errorf("the topic is %+v; %s", row, c.ready("young"))
		}
	})
}
