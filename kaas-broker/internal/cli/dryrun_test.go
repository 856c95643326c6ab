package cli_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestDryRunOfATopicsDeletion(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	sh.Expect("produce -t orders one two", 0)
	sh.Expect("produce -t other one", 0)
	sh.Await("groups reset-offsets billing -t orders --to 1", 0)
	sh.Await("groups reset-offsets audit -t other --to 1", 0)
	sh.Expect("topics delete orders --dry-run", 0, "records: 2, removed", "offsets of group: billing, removed", "!audit", "!more groups")
	sh.Expect("topics list", 0, "orders")

	sh = clitest.NewShell(t, brokertest.Start(t, brokertest.Config("delete.topic.enable", "false")).Addr())
	sh.Expect("topics create orders", 0)
	sh.Expect("topics delete orders --dry-run", 1, "delete.topic.enable is false", "!would be")
}

func TestDryRunNeedsTheACLsOfTheChange(t *testing.T) {
	t.Parallel()
	b := brokertest.Start(t, brokertest.Config("authorizer.class.name", config.StandardAuthorizer),
		brokertest.Config("allow.everyone.if.no.acl.found", "true"))
	sh := clitest.NewShell(t, b.Addr())
	sh.Expect("users add ada --allow 'read topic orders'", 0)
	sh.Expect("acls create User:ANONYMOUS --allow 'describe cluster'", 0)
	for _, line := range []string{
		"acls delete ada --all", "acls create eve --allow 'read topic orders'", "users remove ada", "users add eve", "users password ada",
	} {
		sh.Expect(line+" --dry-run", 1, "Alter on the cluster", "!would")
		sh.Expect(line, 1, "Alter on the cluster")
	}
}

func TestDisablingTieringNamesTheRemoteRecords(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t, brokertest.RemoteStorage()).Addr())
	for topic, line := range map[string]string{
		"altered": "topics alter altered -c remote.storage.enable=false -c remote.log.delete.on.disable=true",
		"unset":   "topics alter unset --delete-config remote.storage.enable -c remote.log.delete.on.disable=true",
		"set":     "config set -t set remote.storage.enable=FALSE remote.log.delete.on.disable=true",
		"applied": "apply -f -",
	} {
		sh.Expect("topics create "+topic+" -c remote.storage.enable=true", 0)
		sh.Expect("produce -t "+topic+" one two", 0)
		sh.Expect("topics alter "+topic+" -c local.retention.ms=1 -c remote.log.delete.on.disable=false", 0, "!warning")
		sh.Expect("topics alter "+topic+" -c remote.storage.enable=false", 1, "!warning")
		for _, flag := range []string{" --dry-run", ""} {
			sh.Await("topics describe "+topic, 0, "COPY-LAG 0 2 1 0 B")
			sh.Stdin = "apiVersion: kaas.rs/v1alpha1\nkind: KafkaTopic\nmetadata: {name: applied}\nspec: {config: {remote.storage.enable: false, remote.log.delete.on.disable: true}}\n"
			sh.Expect(line+flag, 0, "warning", "only in remote storage", "offsets 0 to 1 of partition 0")
		}
	}
}
