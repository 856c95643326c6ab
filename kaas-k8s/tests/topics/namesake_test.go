package topics_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/topics"
)

func (c *cluster) produce(topic string) {
	c.t.Helper()
	c.failUnlessCanceled(c.client.ProduceSync(c.t.Context(), &kgo.Record{Topic: topic}).FirstErr())
}

func (c *cluster) expiring(name string) string {
	if condition := meta.FindStatusCondition(c.api.Find(name).Status.Conditions, "RecordsExpiring"); condition != nil {
		return condition.Message
	}
	return ""
}

// pruneAndRevert returns the id of the soft-deleted topic.
func (c *cluster) pruneAndRevert() uuid.UUID {
	c.apply("orders", retaining(2, "1000"))
	c.settle()
	id := c.topic("orders").ID
	c.delete("orders")
	c.settle()
	c.apply("orders", retaining(2, "1000"))
	c.settle()
	return id
}

func TestRevertedResourceAnnouncesExpiringRecords(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{KeepDeleted: time.Hour}, func(c *cluster) {
		id := c.pruneAndRevert()
		message := c.expiring("orders")
		if !strings.HasPrefix(c.ready("orders"), "True") || !c.api.Told("RecordsExpiring", "kaas topics restore --id "+id.String()) ||
			!strings.Contains(message, "kaas.rs/topic-id: "+id.String()) {
			c.t.Fatalf("ready: %s; expiring: %s", c.ready("orders"), message)
		}
		_, rest, _ := strings.Cut(message, "expire at ")
		stamp, _, _ := strings.Cut(rest, ".")
		deadline, err := time.Parse(time.RFC3339, stamp)
		c.failUnlessCanceled(err)
		time.Sleep(time.Until(deadline) - time.Second)
		if c.state(id) != assignment.SoftDeleted || c.expiring("orders") != message {
			c.t.Errorf("before %s, the topic is %s: %s", stamp, c.state(id), c.expiring("orders"))
		}
		time.Sleep(2 * time.Minute)
		if c.state(id) != assignment.Deleting || c.expiring("orders") != "" {
			c.t.Errorf("after %s, the topic is %s: %s", stamp, c.state(id), c.expiring("orders"))
		}
	})
}

func TestResourcePassesFromAnEmptyNamesake(t *testing.T) {
	for name, restore := range map[string]func(c *cluster, id string){
		"command":    func(c *cluster, id string) { c.restoreAsClient("orders", id) },
		"annotation": func(c *cluster, id string) { c.annotate("orders", topics.TopicIDAnnotation, id) },
	} {
		for _, gitWins := range []bool{false, true} {
			t.Run(fmt.Sprint(name, " gitWins=", gitWins), func(t *testing.T) {
				inCluster(t, newAPIServer(), topics.Options{KeepDeleted: time.Hour, GitWins: gitWins}, func(c *cluster) {
					id := c.pruneAndRevert()
					namesake, uid := c.topic("orders").ID, c.api.Find("orders").UID
					restore(c, id.String())
					c.settle()
					if c.state(id) != assignment.Live || c.state(namesake) != assignment.Deleting || c.topic("orders").Guard.Locked != gitWins {
						c.t.Fatalf("the topic is %+v, and its namesake %s", c.topic("orders"), c.state(namesake))
					}
					if o := c.api.Find("orders"); o.UID != uid || o.Status.TopicID != id.String() || !strings.HasPrefix(c.ready("orders"), "True") || c.expiring("orders") != "" {
						c.t.Errorf("the resource is %+v", o)
					}
				})
			})
		}
	}
}
