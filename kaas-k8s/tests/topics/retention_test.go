package topics_test

import (
	"maps"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/topics"
)

// expectKept checks a topic's whole configuration, and what its resource says was kept of it.
func (c *cluster) expectKept(name string, config map[string]string, kept string) {
	c.t.Helper()
	c.settle()
	c.expectReady("with kept settings", name, "True")
	o := c.api.Find(name)
	if got := c.topic(o.TopicName()).Config; !maps.Equal(got, config) {
		c.t.Errorf("the topic has %v, want %v", got, config)
	}
	said := meta.FindStatusCondition(o.Status.Conditions, "RetentionKept")
	if (said != nil) != (kept != "") || said != nil && !strings.Contains(said.Message, "keeps "+kept+",") {
		c.t.Errorf("the resource says %v, want that it keeps %q", said, kept)
	}
}

func TestAVanishedKeyNeverShortensARetention(t *testing.T) {
	const both = "cleanup.policy=compact and retention.ms=-1"
	forever := map[string]string{"cleanup.policy": "compact", "retention.ms": "-1"}
	for name, gitWins := range map[string]bool{"clients may change topics": false, "git wins": true} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, newAPIServer(), topics.Options{GitWins: gitWins, KeepDeleted: topics.DefaultKeepDeleted}, func(c *cluster) {
				declare := func(config map[string]string) {
					c.api.Edit("orders", func(o *v1alpha1.KafkaTopic) { o.Spec = configOf(config) })
				}
				c.apply("orders", configOf(map[string]string{"cleanupPolicy": "compact", "retention.ms": "-1", "segment.ms": "60000"}))
				c.settle()
				declare(nil)
				c.expectKept("orders", forever, both)
				c.restart()
				c.expectKept("orders", forever, both)
				if config := c.api.Find("orders").Spec.Config; len(config) > 0 {
					t.Errorf("the manifest was changed to %v", config)
				}

				id := c.topic("orders").ID
				c.delete("orders")
				c.settle()
				c.apply("orders", v1alpha1.KafkaTopicSpec{}, topics.TopicIDAnnotation, id.String())
				// The restore pauses the cleanup. Unless git wins, the manifest then gets all of the topic's settings.
				const paused = "kaas.cleanup.paused"
				restored := map[string]string{"cleanup.policy": "compact", "retention.ms": "-1", paused: "true"}
				shorter := map[string]string{"cleanup.policy": "compact", "retention.ms": "1000"}
				deleting := map[string]string{"cleanup.policy": "delete"}
				kept := ""
				if gitWins {
					kept = both
					shorter[paused] = "true"
					deleting[paused] = "true"
				}
				c.expectKept("orders", restored, kept)

				declare(map[string]string{"retention.ms": "1000"})
				c.expectKept("orders", shorter, "cleanup.policy=compact")
				declare(map[string]string{"cleanup.policy": "delete"})
				c.expectKept("orders", deleting, "")
			})
		})
	}
}

func TestAClientRemovesAKeptRetention(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		c.create("orders", 1, map[string]string{"retention.ms": "-1"})
		c.settle()
		c.api.Edit("orders", func(o *v1alpha1.KafkaTopic) { o.Spec.Config = nil })
		c.expectKept("orders", map[string]string{"retention.ms": "-1"}, "retention.ms=-1")
		c.configure("orders", "retention.ms", "")
		c.expectKept("orders", nil, "")
	})
}

func TestOnlyADeclaredTopicOutlastsAClientsDeletion(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{KeepDeleted: topics.DefaultKeepDeleted}, func(c *cluster) {
		c.apply("declared", v1alpha1.KafkaTopicSpec{})
		c.create("scratch", 1, nil)
		c.settle()
		declared, scratch := c.topic("declared").ID, c.topic("scratch").ID
		c.api.Lose("declared", nil) // kaas writes it again
		c.settle()
		c.drop("declared")
		c.drop("scratch")
		c.settle()
		if c.state(declared) != assignment.SoftDeleted || c.state(scratch) == assignment.SoftDeleted {
			t.Errorf("the declared topic is %s, and the client's own %s", c.state(declared), c.state(scratch))
		}
	})
}
