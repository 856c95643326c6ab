package cli_test

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestConsumeByKey(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	sh.Expect("topics create people -p 2", 0)
	sh.Expect("produce -t people -p 0 -k ada first second", 0)
	sh.Expect("produce -t people -p 0 -k adam x x x x x", 0)
	sh.Expect("produce -t people -p 1 keyless", 0)
	sh.Expect("produce -t people -p 1 -k eve other", 0)
	for flags, want := range map[string]string{
		"-k ada": "first\nsecond\n", "-k ada --last 1": "second\n", "-k ada -n 1": "first\n", "-k ''": "", "-k nobody --last 1": "",
		"-p 1 -k eve -k ada": "other\n",
	} {
		if got := sh.Expect("consume -t people -e "+flags, 0).Stdout; got != want {
			t.Errorf("%s: %q, want %q", flags, got, want)
		}
	}
	sh.Stdin = `{"keyBase64":"AAAAAAEGYWRh","value":"framed"}`
	sh.Expect("produce -t avro --input json", 0)
	sh.Expect("consume -t avro -k ada -e", 0, "0 records", "warning: no record has exactly this key")
	sh.Expect("consume -t avro --key-base64 AAAAAAEGYWRh -e", 0, "framed", "!warning")
	sh.Expect("consume -t avro --key-base64 'a!' -e", 2, "illegal base64")
	sh.Expect("consume -t people -k ada -g billing", 2, "--key excludes --group")
}

func TestGroupsOfATopicAndCopiedOffsets(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	sh.Expect("produce -t orders a b c", 0)
	sh.Expect("produce -t clicks a b c d e", 0)
	sh.Await("groups reset-offsets billing -t orders -t clicks --to 1", 0)
	sh.Await("groups reset-offsets tracker -t clicks --to 0", 0)
	sh.Await("groups reset-offsets workers --share -t orders --to 2", 0)
	sh.Await("groups list -t orders", 0, "billing Empty classic 0 2 0", "workers Empty share", "!tracker")
	sh.Expect("groups list -t clicks", 0, "billing Empty classic 0 4 0", "tracker", "!workers")
	sh.Expect("groups list -t ordres", 1, "did you mean orders?")

	sh.Expect("groups reset-offsets next --to-group billing -t orders --dry-run", 0, "would be created", "orders-0: 1", "!clicks")
	sh.Expect("groups reset-offsets next --to-group billing", 0, "next: created clicks-0: 1 orders-0: 1")
	sh.Expect("groups reset-offsets tracker --to-group billing", 0, "clicks-0: 0 -> 1", "skips 1 unread record")
	sh.Expect("groups reset-offsets more --to-group workers", 0, "orders-0: 2")
	sh.Expect("groups describe more", 0, "Group type: share")
	sh.Expect("groups reset-offsets next --to-group biling", 1, "did you mean billing?")
	sh.Expect("groups reset-offsets next --to-group workers -t clicks", 1, "group workers has no offsets of topic clicks")
	sh.Expect("groups reset-offsets next --to-group billing --to 0", 2)
}

// joinAndDie makes a member in the rack "west" that never sends another request.
func joinAndDie(t *testing.T, client *kgo.Client, protocol string) {
	t.Helper()
	rack, instance, topics := new("west"), new("one"), []string{"orders"}
	var request kmsg.Request
	switch protocol {
	case "consumer":
		request = &kmsg.ConsumerGroupHeartbeatRequest{
			Group: protocol, MemberID: "one-id", InstanceID: instance, RackID: rack, RebalanceTimeoutMillis: 1000,
			SubscribedTopicNames: topics, Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
		}
	case "share":
		request = &kmsg.ShareGroupHeartbeatRequest{GroupID: protocol, MemberID: "one", RackID: rack, SubscribedTopicNames: topics}
	case "streams":
		request = &kmsg.StreamsGroupHeartbeatRequest{
			Group: protocol, MemberID: "one", RackID: rack, RebalanceTimeoutMillis: 1000, ProcessID: new("process"),
			ActiveTasks: []kmsg.TaskIDs{}, StandbyTasks: []kmsg.TaskIDs{}, WarmupTasks: []kmsg.TaskIDs{},
			Topology: &kmsg.StreamsGroupHeartbeatRequestTopology{
				Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{{SubtopologyID: "0", SourceTopics: topics}},
			},
		}
	}
	_, err := client.SeedBrokers()[0].Request(t.Context(), request)
	must.Succeed(t, err)
}

func TestRemoveMembersAndShowTheirRacks(t *testing.T) {
	t.Parallel()
	address := brokertest.Start(t).Addr()
	sh := clitest.NewShell(t, address)
	sh.Expect("produce -t orders a", 0)
	// A static member does not leave its group when it closes.
	classic, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.ConsumerGroup("classic"), kgo.ConsumeTopics("orders"), kgo.InstanceID("one"), kgo.Rack("west"))
	must.Succeed(t, err)
	must.Succeed(t, classic.PollFetches(t.Context()).Err())
	classic.Close()
	sh.Expect("groups reset-offsets classic -t orders --to 0", 1, "kaas groups remove-member")

	client, err := kgo.NewClient(kgo.SeedBrokers(address))
	must.Succeed(t, err)
	defer client.Close()
	for _, group := range []string{"classic", "consumer", "share", "streams"} {
		if group != "classic" {
			joinAndDie(t, client, group)
		}
		if text := sh.Expect("groups describe "+group, 0, "Members: 1").Stdout; !strings.HasSuffix(text, " west\n") || !strings.Contains(text, " RACK\n") {
			t.Errorf("the last column is not the rack:\n%s", text)
		}
		sh.Expect("groups remove-member "+group+" one two", 1, "no member two", "nothing was changed")
		sh.Expect("groups remove-member "+group+" --all --dry-run", 0, "member one of "+group+": would be removed")
		sh.Expect("groups remove-member "+group+" one", 0, "member one of "+group+": removed")
		sh.Await("groups describe "+group, 0, "State: Empty")
	}
	sh.Expect("groups remove-member classic", 2, "--all")
}

func TestDescribedManifestsRecreateTheTopics(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	sh.Expect("topics create Shop_Orders shop-orders 1e3 null -p 3 -c cleanup.policy=compact,delete -c retention.ms=9223372036854775807 "+
		"-c min.cleanable.dirty.ratio=0.25 -c follower.replication.throttled.replicas=* -c leader.replication.throttled.replicas=", 0)
	sh.Expect("topics create paused -c kaas.cleanup.paused=true", 0)
	sh.Stdin = sh.Await("topics describe -o yaml", 0, "name: paused", "topicName: Shop_Orders", "!name: Shop", "leaves out kaas.cleanup.paused").Stdout
	sh.Expect("apply -f -", 0, "Shop_Orders unchanged", "! changed")
	sh.Expect("topics describe paused absent -o yaml", 1, "name: paused", "!Shop", "absent: UNKNOWN_TOPIC_OR_PARTITION")

	other := clitest.NewShell(t, brokertest.Start(t).Addr())
	other.Stdin = sh.Stdin
	other.Expect("apply -f -", 0)
	if got := other.Await("topics describe -o yaml", 0, "name: paused").Stdout; got != sh.Stdin {
		t.Errorf("the copy has\n%s\nand the original\n%s", got, sh.Stdin)
	}
}
