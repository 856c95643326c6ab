package teams_test

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

const sharedACL = "billing.app READ shop.orders"

func (c *cluster) share() {
	c.t.Helper()
	c.applyUser("billing", "billing.app", reading("shop.orders"))
	c.settle()
	c.expectACLs("before the grant")
	c.applyTopic("shop", "shop.orders", "spec: {readers: [audit, billing]}")
	c.settle()
	c.expectACLs("shared", sharedACL)
	c.expectReady("billing", "billing.app", "Applied")
}

func (c *cluster) editOrders(change func(o *v1alpha1.KafkaTopic)) {
	c.in("shop").topics.Edit("shop.orders", change)
	c.settle()
}

func (c *cluster) unshare() {
	c.editOrders(func(o *v1alpha1.KafkaTopic) { o.Spec.Readers = []string{"audit"} })
}

func (c *cluster) annotateOrders(key, value string) {
	c.editOrders(func(o *v1alpha1.KafkaTopic) { o.Annotations = map[string]string{key: value} })
}

func TestSharingEnds(t *testing.T) {
	editReader := func(c *cluster, change func(o *v1alpha1.KafkaUser)) {
		c.in("billing").users.Edit("billing.app", change)
		c.settle()
	}
	deleteOrders := func(c *cluster) { c.deleteTopic("shop", "shop.orders") }
	for name, steps := range map[string]struct{ before, end func(c *cluster) }{
		"removed":       {func(*cluster) {}, (*cluster).unshare},
		"topic deleted": {func(*cluster) {}, deleteOrders},
		"reader paused": {func(c *cluster) {
			editReader(c, func(o *v1alpha1.KafkaUser) { o.Annotations = map[string]string{v1alpha1.AnnotationPause: "true"} })
		}, (*cluster).unshare},
		"reader refused": {func(c *cluster) {
			editReader(c, func(o *v1alpha1.KafkaUser) { o.Spec.Authorization.ACLs[0].Host = "no address" })
		}, (*cluster).unshare},
		"reader without the Role": {func(c *cluster) {
			c.in("billing").refuse(errNoRole)
			c.setTeams(twoTeams)
		}, (*cluster).unshare},
		"owner paused": {func(c *cluster) { c.annotateOrders(v1alpha1.AnnotationPause, "true") }, (*cluster).unshare},
		"owner refused": {func(c *cluster) {
			c.editOrders(func(o *v1alpha1.KafkaTopic) { o.Spec.Partitions = 11 })
		}, (*cluster).unshare},
		"paused resource deleted":    {func(c *cluster) { c.annotateOrders(v1alpha1.AnnotationPause, "true") }, deleteOrders},
		"unmanaged resource deleted": {func(c *cluster) { c.annotateOrders(v1alpha1.AnnotationManaged, "false") }, deleteOrders},
		"resource lost": {func(c *cluster) {
			c.stop()
			c.in("shop").topics.Lose("shop.orders", nil)
			c.setTeams(twoTeams)
		}, (*cluster).unshare},
		"owner leaves": {func(*cluster) {}, func(c *cluster) { c.setTeams("{namespace: billing}") }},
		"another owner that cannot be read": {func(c *cluster) { c.in("new").refuse(errNoRole) }, func(c *cluster) {
			c.setTeams("{namespace: billing}, {namespace: new, prefix: shop.}")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, twoTeams, func(c *cluster) {
				c.share()
				steps.before(c)
				c.expectACLs("before the end", sharedACL)
				steps.end(c)
				c.settle()
				c.expectACLs("after the end")
				if !strings.HasPrefix(name, "reader") {
					c.expectReady("billing", "billing.app", "does not have billing in spec.readers")
				}
			})
		})
	}
}

func TestTopicBesideTheBrokersIsShared(t *testing.T) {
	inCluster(t, twoTeams, func(c *cluster) {
		c.applyTopic(home, "legacy", "spec: {readers: [billing]}")
		c.applyUser("billing", "billing.app", reading("legacy"))
		c.applyUser("shop", "shop.app", reading("legacy"))
		c.settle()
		c.expectACLs("shared", "billing.app READ legacy")
	})
}

func TestOlderCRDRemovesNoReader(t *testing.T) {
	inCluster(t, twoTeams, func(c *cluster) {
		c.share()
		c.editOrders(func(o *v1alpha1.KafkaTopic) {
			o.Spec.Readers, o.ManagedFields = nil, []metav1.ManagedFieldsEntry{{FieldsV1: metav1.NewFieldsV1(`{"f:spec":{"f:readers":{}}}`)}}
		})
		c.setTeams(twoTeams)
		c.wait(time.Minute)
		c.expectACLs("while the CRD lacks the field", sharedACL)
		if problem := c.pruning.Problem(); !strings.Contains(problem, "shop/shop.orders") || !strings.Contains(problem, "spec.readers") {
			c.t.Errorf("the problem is %q", problem)
		}
		c.editOrders(func(o *v1alpha1.KafkaTopic) { o.ManagedFields = nil })
		c.expectACLs("removed by its author")
	})
}
