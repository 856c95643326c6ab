package teams_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

const ownACL = "shop.app READ shop.orders"

// inSharingCluster fails if the test deletes shop.orders.
func inSharingCluster(t *testing.T, test func(c *cluster)) {
	t.Helper()
	inCluster(t, twoTeams, func(c *cluster) {
		c.share()
		c.applyUser("shop", "shop.app", reading("shop.orders"))
		c.settle()
		id := c.topic("shop.orders").ID
		test(c)
		if now := c.topic("shop.orders"); now == nil || now.ID != id {
			t.Errorf("the topic is %v, want that with the id %s", now, id)
		}
	})
}

func TestNamespaceIsDeletedAndCreatedAgain(t *testing.T) {
	inSharingCluster(t, func(c *cluster) {
		c.deleteTopic("shop", "shop.orders")
		c.deleteUser("shop", "shop.app")
		c.wait(time.Millisecond)
		c.in("shop").refuse(errNoRole)
		c.settle()
		c.expectACLs("without the namespace", sharedACL)
		c.wait(time.Minute)
		if problems := fmt.Sprint(*c.problems.Load()); !strings.Contains(problems, "the namespace shop of a team is missing") {
			c.t.Errorf("the problems are %s", problems)
		}
		c.in("shop").refuse(nil)
		c.wait(3 * time.Minute)
		c.expectReady("shop", "shop.orders", "Served")
		c.expectACLs("with the namespace", sharedACL)
		if problems := *c.problems.Load(); len(problems) > 0 || c.in("shop").users.Find("shop.app") != nil {
			c.t.Errorf("the user is back, or there are the problems %v", problems)
		}
	})
}

func TestTeamRemovesTheRole(t *testing.T) {
	inSharingCluster(t, func(c *cluster) {
		c.in("shop").refuse(errNoRole)
		c.wait(4 * time.Minute)
		c.expectACLs("after four minutes", sharedACL, ownACL)
		c.wait(2 * time.Minute)
		c.expectACLs("after six minutes", sharedACL)
		c.setTeams(twoTeams)
		if c.createsAutomatically("shop.new") || !c.createsAutomatically("billing.new") || !c.createsAutomatically("new") {
			c.t.Error("want automatic creation everywhere but in the unread prefix")
		}
		c.in("shop").refuse(nil)
		c.wait(time.Minute)
		c.expectACLs("with the Role", sharedACL, ownACL)
	})
}

func TestAPIServerGoesAway(t *testing.T) {
	for _, err := range []error{errUnreachable, errNoRole} {
		inSharingCluster(t, func(c *cluster) {
			refuse := func(err error) {
				for _, name := range []string{home, "shop", "billing"} {
					c.in(name).refuse(err)
				}
			}
			refuse(err)
			c.wait(7 * time.Minute)
			c.setTeams(twoTeams)
			c.wait(7 * time.Minute)
			c.expectACLs(err.Error(), sharedACL, ownACL)
			refuse(nil)
			c.wait(time.Minute)
			c.expectACLs("afterwards", sharedACL, ownACL)
		})
	}
}

func TestDeletedCRDSparesTheUsersOfTeams(t *testing.T) {
	inSharingCluster(t, func(c *cluster) {
		names := []string{home, "shop", "billing"}
		for _, name := range names {
			c.in(name).users.DeleteKind(0)
		}
		c.wait(time.Minute)
		for _, name := range names {
			c.in(name).users.Refuse(nil)
		}
		c.wait(2 * time.Minute)
		c.expectACLs("with the new CRD", sharedACL, ownACL)
		c.expectReady("shop", "shop.app", "Applied")
	})
}

func TestTeamLeavesAndReturns(t *testing.T) {
	inSharingCluster(t, func(c *cluster) {
		c.setTeams("")
		c.expectACLs("without teams")
		if o := c.in(home).topics.Find("shop.orders"); o == nil || o.Spec.Readers != nil {
			c.t.Fatalf("beside the brokers the topic has the resource %v", o)
		}
		c.applyUser(home, "shop.old", reading("'*'"))
		c.applyUser(home, "alias", strings.Replace(reading("'*'"), "{", "{principal: 'User:CN=shop.web', ", 1))
		c.settle()
		c.in(home).users.Edit("alias", func(o *v1alpha1.KafkaUser) { o.Annotations = map[string]string{v1alpha1.AnnotationPause: "true"} })
		c.expectACLs("beside the brokers", "shop.old READ *", "CN=shop.web READ *")

		c.setTeams(twoTeams)
		c.expectACLs("with teams", sharedACL, ownACL)
		c.expectReady("shop", "shop.orders", "Served")
		c.expectReady(home, "shop.orders", "OwnedByTeam")
		c.expectReady(home, "shop.old", "OwnedByTeam")
		c.deleteTopic(home, "shop.orders")
		c.wait(time.Minute)
		if c.in(home).topics.Find("shop.orders") != nil {
			c.t.Error("the resource beside the brokers is back")
		}
	})
}
