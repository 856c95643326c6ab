package apply_test

import (
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
)

// user is a manifest with a spec in one line.
func user(name, spec string) string {
	return "---\napiVersion: kaas.rs/v1alpha1\nkind: KafkaUser\nmetadata: {name: " + name + "}\nspec: {" + spec + "}\n"
}

// ruled is a broker with an authorizer.
func ruled(t *testing.T) *brokertest.Broker {
	t.Helper()
	return brokertest.Start(t, brokertest.Config("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
		brokertest.Config("super.users", "User:ANONYMOUS"))
}

func TestRunFollowsManifestsOfUsers(t *testing.T) {
	broker := ruled(t)
	first := user("ada", "authentication: {type: scram-sha-512}, authorization: {type: simple, acls: [{resource: {type: topic, name: orders}, operations: [Read, Write]}]}")
	changes := []string{"new rule allow read topic orders", "new rule allow write topic orders"}
	note := "note ada has no password yet, and manifests set none: kaas users add ada does"
	expect(t, broker, first, true, append(append([]string{"User:ada would be changed"}, changes...), note, "dry run: nothing was changed")...)
	expect(t, broker, first, false, append(append([]string{"User:ada changed"}, changes...), note)...)
	expect(t, broker, first, false, "User:ada unchanged", note)

	// What the manifest lacks goes, and other users keep theirs.
	others := user("ops", "principal: 'Group:ops', authorization: {type: simple, acls: [{resource: {type: cluster}, operations: [Alter], type: deny, host: 10.0.0.0/8}]}")
	expect(t, broker, others, false, "Group:ops changed", "new rule deny alter cluster from 10.0.0.0/8")
	second := user("ada", "authorization: {type: simple, acls: [{resource: {type: topic, name: orders}, operations: [Read]}]}")
	expect(t, broker, second, false, "User:ada changed", "rule removed allow write topic orders")
	expect(t, broker, user("ada", "")+others, false, "User:ada changed", "rule removed allow read topic orders", "Group:ops unchanged")
}

func TestRunFollowsQuotas(t *testing.T) {
	broker := brokertest.Start(t)
	first := user("ada", "quotas: {producerByteRate: 1024, consumerByteRate: 2048}")
	changes := []string{"consumer_byte_rate default → 2048", "producer_byte_rate default → 1024"}
	expect(t, broker, first, true, append(append([]string{"User:ada would be changed"}, changes...), "dry run: nothing was changed")...)
	expect(t, broker, first, false, append([]string{"User:ada changed"}, changes...)...)
	expect(t, broker, first, false, "User:ada unchanged")
	expect(t, broker, user("ada", "quotas: {producerByteRate: 1}"), false, "User:ada changed", "consumer_byte_rate 2048 → default", "producer_byte_rate 1024 → 1")
	expect(t, broker, user("ada", ""), false, "User:ada changed", "producer_byte_rate 1 → default")
}

func TestRunWithoutAuthorizer(t *testing.T) {
	broker := brokertest.Start(t)
	output, ok := run(t, broker, user("ada", "authorization: {type: simple, acls: [{resource: {type: topic, name: a}, operations: [Read]}]}"), false)
	if ok || !strings.Contains(output, "set authorizer.class.name=") || !strings.Contains(output, "nothing was changed") {
		t.Errorf("told:\n%s", output)
	}
	expect(t, broker, user("ada", ""), false, "User:ada unchanged")
}

func TestStarInALiteralName(t *testing.T) {
	broker := ruled(t)
	literal := user("ada", "authorization: {type: simple, acls: [{resource: {type: topic, name: secret-*}, operations: [Read], type: deny}]}")
	const warning = `warning the literal name "secret-*" matches no topic, so the ACL denies nothing: ` +
		`for all names that begin with "secret-", use the pattern type prefix without the star`
	expect(t, broker, literal, false, "User:ada changed", `new rule deny read topic "secret-*" (literal)`, warning)
	expect(t, broker, literal, false, "User:ada unchanged", warning)
	prefix := strings.Replace(literal, "secret-*", "secret-, patternType: prefix", 1)
	expect(t, broker, prefix, false, "User:ada changed", "new rule deny read topic secret-*", `rule removed deny read topic "secret-*" (literal)`)
}

func TestRunChangesNothingWithoutThePermissionForACLs(t *testing.T) {
	broker := brokertest.Start(t, brokertest.Config("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
		brokertest.Config("allow.everyone.if.no.acl.found", "true"))
	// The client takes Alter on the cluster from itself, and with it AlterConfigs, which the quota needs.
	own := user("me", "principal: 'User:ANONYMOUS', quotas: {producerByteRate: 1000000}, "+
		"authorization: {type: simple, acls: [{resource: {type: cluster}, operations: [Describe, DescribeConfigs]}]}")
	if output, ok := run(t, broker, own, false); !ok {
		t.Fatalf("told:\n%s", output)
	}
	ada := user("ada", "authorization: {type: simple, acls: [{resource: {type: topic, name: other}, operations: [Read]}]}")
	for _, dryRun := range []bool{true, false} {
		output, ok := run(t, broker, topic("orders", "")+ada, dryRun)
		if ok || !strings.Contains(output, "Alter on the cluster") || !strings.Contains(output, "nothing was changed") {
			t.Errorf("told:\n%s", output)
		}
	}
}
