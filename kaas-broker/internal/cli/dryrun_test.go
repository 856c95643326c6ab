package cli_test

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestUnsafeLoweringNamesWhatItDeletes(t *testing.T) {
	t.Parallel()
	b := brokertest.Start(t)
	sh := clitest.NewShell(t, b.Addr())
	sh.Expect("topics create jobs -c compression.zstd.level=5 -c retention.ms=77777777", 0)
	sh.Expect("config set -g billing consumer.session.timeout.ms=50000", 0)
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()))
	must.Succeed(t, err)
	defer client.Close()
	var groups []string
	for i := range 50 { // more than the coordinator partitions name
		request := &kmsg.ShareGroupHeartbeatRequest{GroupID: fmt.Sprint("workers-", i), MemberID: "m", SubscribedTopicNames: []string{"jobs"}}
		for _, request.MemberEpoch = range []int32{0, -1} {
			_, err := request.RequestWith(t.Context(), client)
			must.Succeed(t, err)
		}
		groups = append(groups, "share group: "+request.GroupID+", removed")
	}
	sh.Expect("format-level set 3 --unsafe --dry-run", 0, append(groups, "!billing", "!zstd", "warning: the downgrade deletes 50 share groups", "!more share", "!earlier release")...)
	all := append(groups, "consumer.session.timeout.ms of group billing: 50000, removed",
		"compression.zstd.level of topic jobs: 5, removed", "!retention.ms", "warning: the downgrade deletes settings of 1 topic", "!more share", "!earlier release")
	sh.Expect("format-level set 2 --unsafe --dry-run", 0, all...)
	sh.Expect("format-level set 2 --unsafe --dry-run -o json", 0, `"key": "share group", "from": "workers-7", "to": null`)
	sh.Expect("format-level set 2 --unsafe", 0, all...)
	sh.Expect("format-level set 1 --unsafe", 0, "!removed", "!warning")
}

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
