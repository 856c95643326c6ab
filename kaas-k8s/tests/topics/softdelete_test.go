package topics_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/topics"
)

func TestSoftDeletionByAClient(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.apply("orders", v1alpha1.KafkaTopicSpec{})
		c.settle()
		id := c.topic("orders").ID
		for _, outage := range []error{nil, errors.New("connection refused")} {
			c.api.Refuse(outage)
			c.drop("orders")
			c.settle()
			if c.state(id) != assignment.SoftDeleted || outage == nil && c.api.Find("orders") != nil {
				c.t.Fatalf("the deleted topic is %s, its resource %v", c.state(id), c.api.Find("orders"))
			}
			_, err := c.term.Restore(c.t.Context(), id)
			c.failUnlessCanceled(err)
			c.api.Refuse(nil)
			c.settle()
			if got := c.ready("orders"); c.state(id) != assignment.Live || !strings.HasPrefix(got, "True") {
				c.t.Fatalf("the restored topic is %s, its resource %s", c.state(id), got)
			}
		}
		c.drop("orders")
		time.Sleep(11 * time.Minute)
		if state := c.state(id); state != assignment.Deleting {
			c.t.Errorf("after its time the topic is %s", state)
		}
	}, "--override", "kaas.topic.soft.delete.ms=600000")
}
