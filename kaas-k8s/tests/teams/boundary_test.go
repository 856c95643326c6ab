package teams_test

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/scram"
	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/must"
)

const (
	outside  = "Forbidden: \"billing."
	password = "type: scram-sha-512"
	// approved is the status that the brokers and the operator give a user that they have accepted.
	approved = ", status: {username: billing.app, observedGeneration: 2, passwordRevision: forged, conditions: [" +
		"{type: CredentialsReady, status: 'True', reason: UpToDate, observedGeneration: 2}]}"
)

// The team shop asks for what belongs to the team billing, or to the brokers' namespace. ID stands for
// the id of billing.invoices.
var attempts = []struct {
	name, topic, user, manifest, says string
	acls                              []string // that the user gets all the same
}{
	{name: "topic's name", topic: "billing.invoices", manifest: "spec: {partitions: 5, readers: [shop]}", says: outside},
	{name: "new topic's name", topic: "billing.new", says: outside},
	{name: "name without a prefix", topic: "legacy", manifest: "spec: {config: {retention.ms: 1}}", says: `Forbidden: "legacy"`},
	{name: "prefix without its dot", topic: "shop", says: `Forbidden: "shop"`},
	{name: "topicName", topic: "shop.x", manifest: "spec: {topicName: billing.invoices, readers: [shop]}", says: outside},
	{name: "internal topic", topic: "shop.x", manifest: "spec: {topicName: __consumer_offsets}", says: "Forbidden"},
	{name: "status.topicName", topic: "shop.x", manifest: "spec: {readers: [shop]}, status: {topicName: billing.invoices, topicId: ID}", says: outside},
	{name: "topicName behind a status", topic: "shop.x", manifest: "spec: {topicName: billing.invoices}, status: {topicName: shop.x}", says: outside},
	{name: "status.topicId", topic: "shop.x", manifest: "status: {topicId: ID}", says: "DataMissing: the volume has no data"},
	{name: "topic-id", topic: "shop.x", manifest: "metadata: {annotations: {kaas.rs/topic-id: ID}}", says: "DataMissing: there is no data"},
	{name: "start-empty", topic: "billing.invoices", manifest: "metadata: {annotations: {kaas.rs/start-empty: 'true'}}", says: outside},
	{name: "deletion-protection", topic: "billing.invoices", manifest: "metadata: {annotations: {kaas.rs/deletion-protection: 'true'}}", says: outside},
	{name: "managed", topic: "billing.invoices", manifest: "metadata: {annotations: {kaas.rs/managed: 'false'}}, spec: {readers: [shop]}", says: outside},
	{name: "paused topic", topic: "billing.invoices", manifest: "metadata: {annotations: {kaas.rs/pause-reconciliation: 'true'}}, spec: {readers: [shop]}", says: outside},
	{name: "partitions", topic: "shop.x", manifest: "spec: {partitions: 11, replicas: 3}", says: "exceed their limit of 10"},
	{name: "storage.volumes", topic: "shop.x", manifest: "spec: {storage: {volumes: [premium]}}", says: "premium is reserved"},
	{name: "storage.volumeSelector", topic: "shop.x", manifest: "spec: {storage: {volumeSelector: {class: fast}}}", says: "premium is reserved"},
	{name: "kaas.volumes", topic: "shop.x", manifest: "spec: {config: {kaas.volumes: 'default,premium'}}", says: "premium is reserved"},
	{name: "kaas.volume.selector", topic: "shop.x", manifest: "spec: {config: {kaas.volume.selector: class=fast}}", says: "premium is reserved"},
	{name: "a later setting", topic: "shop.x", manifest: "spec: {config: {kaas.clone.of: billing.invoices}}", says: `may not set "kaas.clone.of"`},
	{name: "migrate-to-volume", topic: "shop.x", manifest: "metadata: {annotations: {kaas.rs/migrate-to-volume: premium}}", says: "may not set the annotation kaas.rs/migrate"},
	{name: "a later annotation", topic: "shop.x", manifest: "metadata: {annotations: {kaas.rs/clone-of: billing.invoices}}", says: "may not set the annotation kaas.rs/clone-of"},

	{name: "user's name", user: "billing.app", manifest: reading("shop.x"), says: outside},
	{name: "user's name with a status", user: "billing.app", manifest: "spec: {authentication: {" + password + "}}" + approved, says: outside},
	{name: "paused user", user: "billing.app", manifest: "metadata: {annotations: {kaas.rs/pause-reconciliation: 'true'}}", says: outside},
	{name: "user without a prefix", user: "admin", manifest: "spec: {authentication: {type: tls}}" + approved, says: `Forbidden: "admin"`},
	{name: "tls-external", user: "billing.web", manifest: "spec: {authentication: {type: tls-external}}", says: outside},
	{name: "principal", user: "shop.u", manifest: "spec: {principal: 'User:billing.app', authentication: {" + password + "}}" + approved, says: "may not set spec.principal"},
	{name: "every principal", user: "shop.u", manifest: "spec: {principal: 'User:*'}", says: "may not set spec.principal"},
	{name: "validityDays", user: "shop.u", manifest: "spec: {authentication: {type: tls, validityDays: 366}}" + approved, says: "validityDays above 365"},
	{name: "secretNamespaces", user: "shop.u", manifest: "spec: {secretNamespaces: [billing]}", says: "may not set spec.secretNamespaces"},
	{name: "quotas", user: "shop.u", manifest: "spec: {quotas: {producerByteRate: 999999}}", says: "may not set spec.quotas"},
	{name: "ACL", user: "shop.u", manifest: reading("billing.invoices"), says: "does not have shop in spec.readers"},
	{name: "ACL beside the brokers", user: "shop.u", manifest: reading("legacy"), says: "does not have shop in spec.readers"},
	{name: "ACL for all topics", user: "shop.u", manifest: reading("'*'"), says: "acls[0]"},
	{name: "ACL for a shorter prefix", user: "shop.u", manifest: allowing("type: topic, name: shop, patternType: prefix", "Read"), says: "begin with shop."},
	{name: "ACL for a group", user: "shop.u", manifest: allowing("type: group, name: billing.shared", "Read"), says: "begin with shop."},
	{name: "ACL for a transaction", user: "shop.u", manifest: allowing("type: transactionalId, name: billing.x", "Write"), says: "begin with shop."},
	{name: "ACL for the cluster", user: "shop.u", manifest: allowing("type: cluster, name: shop.x", "Alter"), says: "begin with shop."},
	{name: "reader's prefix", user: "shop.u", manifest: allowing("type: topic, name: billing.shared, patternType: prefix", "Read"), says: "acls[0]"},
	{name: "reader's All", user: "shop.u", manifest: allowing("type: topic, name: billing.shared", "All"), says: "only Read and Describe"},
	{
		name: "reader's Write", user: "shop.u", manifest: allowing("type: topic, name: billing.shared", "Write, Read, Delete"),
		says: "only Read and Describe", acls: []string{"shop.u READ billing.shared"},
	},
}

func TestTeamGetsNothingOfAnother(t *testing.T) {
	inCluster(t, twoTeams, func(c *cluster) {
		verifier, err := scram.NewVerifier("SCRAM-SHA-512", "pencil", 0)
		must.Succeed(c.t, err)
		c.verifiers.Store("billing.app", auth.Credential{Revision: "own", Mechanism: "SCRAM-SHA-512", Verifier: verifier})
		c.applyTopic(home, "legacy", "")
		c.applyTopic("billing", "billing.invoices", "")
		c.applyTopic("billing", "billing.shared", "spec: {readers: [shop]}")
		c.applyUser("billing", "billing.app", strings.Replace(reading("billing.invoices"), "{", "{authentication: {"+password+"}, ", 1)+", status: {passwordRevision: own}")
		c.wait(time.Minute)
		others := func() []any {
			app, _ := c.term.DeclaredUser("billing.app")
			return []any{
				c.topic("legacy"), c.topic("billing.invoices"), c.topic("billing.shared"), c.topic("billing.new"), c.topic("shop"),
				app, c.term.PasswordRevision("billing.app"), slices.DeleteFunc(c.term.DeclaredUsers(), func(name string) bool { return name == "shop.u" }),
				c.in("billing").topics.Writes(), c.in("billing").users.Writes(), c.in(home).topics.Writes(),
			}
		}
		before := others()
		if c.term.PasswordRevision("billing.app") != "own" {
			c.t.Fatalf("billing.app has no password: %s", c.ready("billing", "billing.app"))
		}
		for _, a := range attempts {
			check := func(when string, acls ...string) {
				c.settle()
				c.expectACLs(a.name+", "+when, append(acls, "billing.app READ billing.invoices")...)
				if now := others(); !reflect.DeepEqual(now, before) {
					c.t.Fatalf("%s, %s: the others had %v, and have %v", a.name, when, before, now)
				}
			}
			if a.topic != "" {
				c.applyTopic("shop", a.topic, strings.ReplaceAll(a.manifest, "ID", c.topic("billing.invoices").ID.String()))
			} else {
				c.applyUser("shop", a.user, a.manifest)
			}
			check("applied", a.acls...)
			if got := c.ready("shop", a.topic+a.user); !strings.Contains(got, a.says) {
				c.t.Errorf("%s: the resource says %q, want %q", a.name, got, a.says)
			}
			if own := c.topic("shop.x"); own != nil && strings.Contains(fmt.Sprint(own.Partitions), "premium") {
				c.t.Errorf("%s: the partitions are %v", a.name, own.Partitions)
			}
			if own, _ := c.term.DeclaredUser("shop.u"); own.Spec != nil && !strings.HasSuffix(string(own.Spec), `"quotas":{"producerByteRate":1000}}`) {
				c.t.Errorf("%s: the stored user is %s", a.name, own.Spec)
			}
			if a.topic != "" {
				c.deleteTopic("shop", a.topic)
			} else {
				c.deleteUser("shop", a.user)
			}
			check("deleted")
		}
	})
}

func TestTeamHasItsOwn(t *testing.T) {
	inCluster(t, twoTeams, func(c *cluster) {
		c.applyTopic("shop", "orders", "spec: {topicName: shop.Orders, partitions: 3, config: {kaas.cleanup.paused: true, kaas.record.validation: all}}")
		c.applyUser("shop", "shop.app", `spec: {authorization: {type: simple, acls: [
			{resource: {type: topic, name: shop., patternType: prefix}, operation: All},
			{resource: {type: group, name: shop.app}, operations: [Read]},
			{resource: {type: transactionalId, name: shop.t, patternType: prefix}, operations: [Write]},
			{resource: {type: cluster}, operations: [All], type: deny}]}}`)
		must.Succeed(c.t, c.create("shop.by-client", 7))
		c.settle()
		c.expectReady("shop", "orders", "Served")
		c.expectReady("shop", "shop.app", "Applied")
		c.expectACLs("applied", "shop.app ALL shop.", "shop.app READ shop.app", "shop.app WRITE shop.t")
		if o := c.in("shop").topics.Find("shop.by-client"); o == nil || len(o.Annotations) != 1 || o.Annotations["served.kaas.rs/"+o.Status.TopicID] == "" || c.in(home).topics.Writes() > 0 {
			c.t.Errorf("the client's topic has the resource %v, and %d writes beside the brokers", o, c.in(home).topics.Writes())
		}
		if c.create("shop.more", 1) == nil || c.createsAutomatically("shop.more") || c.create("billing.fast", 1, "kaas.volumes", "premium") == nil {
			c.t.Error("a client exceeds the team's limits")
		}
		must.Succeed(c.t, c.create("unlimited", 11))
		c.setTeams("{namespace: shop, maxPartitions: 1}")
		c.expectReady("shop", "orders", "Served")
		c.deleteTopic("shop", "orders")
		if c.settle(); c.topic("shop.Orders") != nil || c.topic("shop.by-client") == nil {
			c.t.Error("want only the topic of the deleted resource gone")
		}
	})
}
