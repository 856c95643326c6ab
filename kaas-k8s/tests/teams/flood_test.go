package teams_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestTeamCannotFillThePolicy(t *testing.T) {
	inCluster(t, twoTeams, func(c *cluster) {
		large := func(count int) string {
			acls := make([]string, count)
			for i := range acls {
				acls[i] = fmt.Sprintf("{resource: {type: topic, name: shop.%01000d}, operations: [Read]}", i)
			}
			return "spec: {authorization: {type: simple, acls: [" + strings.Join(acls, ",") + "]}}"
		}
		c.applyUser("shop", "shop.first", large(200))
		c.settle()
		c.setTeams(twoTeams) // the next term counts what is stored
		c.applyUser("shop", "shop.second", large(200))
		c.settle()
		c.expectReady("shop", "shop.first", "Applied")
		c.expectReady("shop", "shop.second", "would exceed its limit of 1024 KiB")
		c.deleteUser("shop", "shop.first")
		c.wait(2 * time.Minute)
		c.expectReady("shop", "shop.second", "Applied")
	})
}

// The times are virtual, and come from queues and from statusDelay.
func TestFloodDelaysNoOtherTeam(t *testing.T) {
	list := []string{twoTeams}
	for i := range 198 {
		list = append(list, fmt.Sprintf("{namespace: t%d}", i))
	}
	inCluster(t, strings.Join(list, ","), func(c *cluster) {
		c.share()
		for i := range 198 {
			c.applyUser(fmt.Sprint("t", i), fmt.Sprintf("t%d.app", i), reading(fmt.Sprintf("t%d.x", i)))
		}
		c.settle()
		took := func(acl string, revoke func()) time.Duration {
			began := time.Now()
			if !slices.Contains(c.acls(), acl) {
				c.t.Fatalf("there is no ACL %s", acl)
			}
			for revoke(); slices.Contains(c.acls(), acl) && time.Since(began) < time.Minute; {
				c.wait(statusDelay)
			}
			return time.Since(began)
		}
		quiet := took("t1.app READ t1.x", func() { c.deleteUser("t1", "t1.app") })
		for i := range 400 {
			c.applyUser("billing", fmt.Sprint("billing.flood-", i), reading("shop.orders"))
			c.applyTopic("billing", fmt.Sprint("flood-", i), "")
		}
		if flooded := took("t2.app READ t2.x", func() { c.deleteUser("t2", "t2.app") }); flooded > quiet {
			t.Errorf("a revocation takes %s, and %s during a flood", quiet, flooded)
		}
		// The flood does not prolong the flooding team's own access either.
		if unshared := took(sharedACL, func() { c.deleteTopic("shop", "shop.orders") }); unshared > quiet+statusDelay {
			t.Errorf("a revocation takes %s, and that of a reader that floods %s", quiet, unshared)
		}
		if slices.ContainsFunc(c.acls(), func(acl string) bool { return strings.HasSuffix(acl, "shop.orders") }) {
			t.Error("a user of the flood still reads the topic")
		}
		if c.ready("billing", "billing.flood-399") != "no condition" {
			t.Error("the flood was over too early")
		}
	})
}
