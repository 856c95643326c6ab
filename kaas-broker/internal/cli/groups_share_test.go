package cli_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestGroupsCoverShareGroups(t *testing.T) {
	t.Parallel()
	b, _ := serve(t, nil, config.Input{})
	address := b.Addr("PLAINTEXT").String()
	sh := clitest.NewShell(t, address)
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.DefaultProduceTopic("jobs"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	heartbeat := func(epoch int32) {
		request := kmsg.ShareGroupHeartbeatRequest{GroupID: "workers", MemberID: "ada", MemberEpoch: epoch, SubscribedTopicNames: []string{"jobs"}}
		if response, err := request.RequestWith(t.Context(), client); err != nil || response.ErrorCode != 0 {
			t.Fatalf("heartbeat: %+v, %v", response, err)
		}
	}
	sh.Expect("topics create jobs -p 2", 0)
	if err := client.ProduceSync(t.Context(), &kgo.Record{}, &kgo.Record{}, &kgo.Record{}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	sh.Expect("groups reset-offsets workers --share -t jobs:0 --to 1", 0, "workers: created")

	heartbeat(0)
	sh.Expect("groups list", 0, "workers Stable share 0 2")
	sh.Expect("groups describe workers", 0, "Members: 1", "Lag: 2", "Group type: share",
		"START END LAG MISSED jobs 0 1 3 2 0 jobs 1 - 0 - -", "ada kgo /127.0.0.1 jobs:0-1")
	sh.Expect("groups reset-offsets workers --to latest", 1, "the group is Stable (members: 1)")
	sh.Expect("groups delete workers", 1, "NON_EMPTY_GROUP")

	heartbeat(-1)
	sh.Expect("groups reset-offsets workers --to +1", 0, "workers: altered jobs-0: 1 -> 2")
	sh.Expect("groups describe workers -o json", 0, `"type": "share"`, `"committedOffset": 2, "endOffset": 3, "lag": 1`)
	sh.Expect("groups delete workers --dry-run", 0, "would be deleted")
	sh.Expect("groups delete workers", 0, "workers: deleted")
	sh.Expect("groups reset-offsets workers -t jobs --to 0", 0, "workers: created")
	sh.Expect("groups reset-offsets workers --share --to 0", 1, "not a share group")
}

func TestConsumeNamesTheGroupType(t *testing.T) {
	t.Parallel()
	b := brokertest.Start(t)
	b.CreateTopic("jobs", 1, nil)
	sh := clitest.NewShell(t, b.Addr())
	sh.Await("groups reset-offsets billing -t jobs --to 0", 0)
	sh.Await("groups reset-offsets workers --share -t jobs --to 0", 0)
	sh.Expect("consume -t jobs -g workers", 1, "workers is a share group", "--share-group")
	sh.Expect("consume -t jobs --share-group billing", 1, "billing is not a share group", "--group", "!rebalance")
}

func TestConfigOfAGroup(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	sh.Expect("config set --group workers share.auto.offset.reset=earliest", 0, "group workers: altered", "latest -> earliest")
	sh.Await("config -g workers", 0, "share.auto.offset.reset group earliest")
	sh.Expect("config set -g workers share.auto.offset.reset=never", 1, "never")
	sh.Expect("config unset -g workers share.auto.offset.reset", 0, "earliest, removed")
	sh.Expect("config set -g '' a=1", 2, "--group is empty")
	sh.Expect("config -g workers -t jobs", 2, "exclude each other")
	sh.Expect("config -g workers --broker 0", 2, "exclude each other")
}
