package teams_test

import (
	"crypto/rand"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func (c *cluster) produce(topic string, size int) {
	c.t.Helper()
	value := make([]byte, size)
	rand.Read(value) // does not compress
	must.Succeed(c.t, c.client.ProduceSync(c.t.Context(), &kgo.Record{Topic: topic, Value: value}).FirstErr())
	c.wait(15 * time.Second)
}

func (c *cluster) expectWarning(namespace, name, want string) {
	c.t.Helper()
	got := ""
	if warning := meta.FindStatusCondition(c.in(namespace).topics.Find(name).Status.Conditions, "Warning"); warning != nil {
		got = warning.Reason
	}
	if got != want {
		c.t.Errorf("%s/%s warns of %q, want %q", namespace, name, got, want)
	}
}

func TestTeamSeesItsLimit(t *testing.T) {
	limit := func(size string) string {
		return "{namespace: shop, maxBytes: " + size + "}, {namespace: billing, maxBytes: 1Gi}"
	}
	inCluster(t, limit("100k"), func(c *cluster) {
		c.applyTopic("shop", "shop.orders", "spec: {partitions: 1}")
		c.applyTopic("shop", "shop.paused", "spec: {partitions: 1}")
		c.applyTopic("billing", "billing.invoices", "spec: {partitions: 1}")
		c.settle()
		c.in("shop").topics.Edit("shop.paused", func(o *v1alpha1.KafkaTopic) { o.Annotations = map[string]string{v1alpha1.AnnotationPause: "true"} })
		c.produce("shop.orders", 85_000)
		c.expectReady("shop", "shop.orders", "Served")
		c.expectWarning("shop", "shop.orders", "TeamAlmostFull")

		c.produce("shop.orders", 85_000)
		c.expectReady("shop", "shop.orders", "TeamFull: team shop has reached its limit of 100.0 kB")
		c.expectWarning("shop", "shop.orders", "")
		c.expectWarning("shop", "shop.paused", "TeamFull")
		c.expectReady("billing", "billing.invoices", "Served")
		c.expectWarning("billing", "billing.invoices", "")

		c.setTeams(limit("150k"))
		c.wait(15 * time.Second)
		c.expectReady("shop", "shop.orders", "limit of 150.0 kB")
		c.setTeams(limit("1Gi"))
		c.wait(15 * time.Second)
		c.expectReady("shop", "shop.orders", "Served")
		c.expectWarning("shop", "shop.paused", "")
		for _, reason := range []string{"TeamAlmostFull", "TeamFull"} {
			if !c.in("shop").topics.Told(reason, "team shop") || c.in("billing").topics.Told(reason, "") {
				t.Errorf("the event %s is not in exactly the team's namespace", reason)
			}
		}
	})
}

func TestTeamSeesAFullVolume(t *testing.T) {
	inCluster(t, twoTeams, func(c *cluster) {
		c.applyTopic("billing", "billing.invoices", "spec: {partitions: 1}")
		c.applyTopic(home, "fast", "spec: {partitions: 1, config: {kaas.volumes: premium}}")
		c.settle()
		c.volume.SetLimits(vfs.Limits{Bytes: 4096})
		c.wait(time.Minute)
		c.expectReady("billing", "billing.invoices", "VolumeFull: the volume default is full")
		if message := c.ready("billing", "billing.invoices"); strings.ContainsAny(message, "/0123456789") {
			t.Errorf("the team reads a path or a size: %s", message)
		}
		c.expectReady(home, "fast", "Served")
		c.volume.SetLimits(vfs.Limits{})
		c.wait(time.Minute)
		c.expectReady("billing", "billing.invoices", "Served")
	})
}

func TestTeamSeesAPurge(t *testing.T) {
	inCluster(t, twoTeams, func(c *cluster) {
		c.keepDeleted = time.Hour
		c.setTeams("{namespace: shop, maxBytes: 100k}, {namespace: billing}")
		c.applyTopic("shop", "shop.old", "spec: {partitions: 1}")
		c.settle()
		c.produce("shop.old", 120_000)
		c.deleteTopic("shop", "shop.old")
		c.wait(2 * time.Minute)
		if !c.in("shop").topics.Told("TopicPurged", "early. That") || c.in("billing").topics.Told("TopicPurged", "") {
			t.Error("the event TopicPurged is not in exactly the team's namespace")
		}
	})
}
