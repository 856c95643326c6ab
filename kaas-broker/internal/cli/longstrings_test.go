package cli_test

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/rawconn"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestListOfDeletedTopicsMayExceedAString(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t, brokertest.Config("kaas.topic.soft.delete.ms", "3600000")).Addr())
	names := make([]string, 120)
	for i := range names {
		names[i] = fmt.Sprintf("t%0240d", i)
	}
	sh.Expect("topics create "+strings.Join(names, " "), 0)
	sh.Expect("topics delete "+strings.Join(names, " "), 0)
	sh.Expect("topics list --deleted", 0, names...)
}

// One of the two brokers forwards the request to the other.
func TestLongNamesBreakNoResponse(t *testing.T) {
	t.Parallel()
	cluster, longest := brokertest.StartCluster(t, 2), strings.Repeat("x", math.MaxInt16)
	cluster.Broker(1).CreateTopic("orders", 1, nil)
	for id := range int32(2) {
		conn, err := rawconn.Dial(cluster.Broker(id+1).Addr(), longest, time.Minute)
		must.Succeed(t, err)
		defer conn.Close()
		response, err := conn.Call(&kmsg.UpdateFeaturesRequest{
			Version: 1, TimeoutMillis: 60_000, FeatureUpdates: []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: longest, MaxVersionLevel: 1, UpgradeType: 1}},
		}, time.Minute)
		must.Succeed(t, err)
		if r := response.(*kmsg.UpdateFeaturesResponse).Results; len(r) != 1 || r[0].ErrorCode == 0 || r[0].Feature != longest {
			t.Errorf("broker %d does not refuse the unknown feature", id+1)
		}
		// The id doubles in length when it is made valid UTF-8. Only its coordinator accepts the commit.
		_, err = conn.Call(&kmsg.OffsetCommitRequest{
			Version: 7, Group: strings.Repeat("\xffg", math.MaxInt16/2), Generation: -1,
			Topics: []kmsg.OffsetCommitRequestTopic{{Topic: "orders", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{LeaderEpoch: -1}}}},
		}, time.Minute)
		must.Succeed(t, err)
	}
	sh := clitest.NewShell(t, cluster.Broker(1).Addr())
	sh.Await("groups reset-offsets billing -t orders --to 0", 0)
	sh.Expect("groups list", 0, "billing")
}

func TestLongGroupNameIsNotBlamedOnTheServer(t *testing.T) {
	t.Parallel()
	b := brokertest.Start(t)
	b.CreateTopic("orders", 1, nil)
	sh := clitest.NewShell(t, b.Addr())
	for _, flag := range []string{"--group ", "--share-group "} {
		sh.Expect("consume -t orders "+flag+strings.Repeat("g", 40_000), 1, "group length 40000", "!--bootstrap-server")
	}
	sh.Expect("consume -t orders -b 127.0.0.1:port", 1, "--bootstrap-server")
}
