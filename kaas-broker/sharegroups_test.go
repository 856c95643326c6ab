package broker_test

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// shareHeartbeat makes billing a share group.
func (f *fixture) shareHeartbeat(epoch int32) {
	f.t.Helper()
	response, err := f.ask(f.coordinatorOf(billing), &kmsg.ShareGroupHeartbeatRequest{
		GroupID: billing, MemberID: billingMember, MemberEpoch: epoch, SubscribedTopicNames: []string{"orders"},
	})
	must.Succeed(f.t, err)
	must.Succeed(f.t, kerr.ErrorForCode(response.(*kmsg.ShareGroupHeartbeatResponse).ErrorCode))
}

func TestShareStateAndLagCrossBrokers(t *testing.T) {
	playCluster(t, 2, nil, func(f *fixture) {
		coordinator := f.coordinatorOf(billing)
		for range 4 {
			f.produce(coordinator)
		}
		shares := without(f.nodes, coordinator)[0].parts.Cluster.Shares()
		id, _ := coordinator.parts.Catalog.TopicID("orders")
		orders := func(index int32) share.Partition {
			return share.Partition{Topic: "orders", TopicID: id, Partition: index}
		}
		load := func(index, leaderEpoch int32, start int64, want error) share.State {
			loaded, err := shares.LoadShares(f.t.Context(), billing, []share.Load{{Partition: orders(index), LeaderEpoch: leaderEpoch, Start: start}})
			if err != nil || !errors.Is(loaded[0].Err, want) {
				f.t.Fatalf("loaded %+v, %v; want %v", loaded, err, want)
			}
			return loaded[0].State
		}
		load(0, 5, 0, share.ErrNotSubscribed)
		f.shareHeartbeat(0)
		load(0, 5, share.NoStart, share.ErrNoState)
		progress := share.Progress{End: 3, Unfinished: []share.Range{{First: 1, Last: 1, Deliveries: 2}}}
		for index := range int32(testPartitions) {
			write := share.Write{Partition: orders(index), Epoch: load(index, 5, 0, nil).Epoch, Sequence: 1, Progress: progress}
			results, err := shares.WriteShares(f.t.Context(), billing, []share.Write{write, {Partition: orders(index)}})
			if err != nil || results[0] != nil || !errors.Is(results[1], share.ErrFenced) {
				f.t.Fatalf("wrote %v, %v", results, err)
			}
		}
		if state := load(0, 6, 0, nil); !reflect.DeepEqual(state, share.State{Progress: progress, Epoch: state.Epoch, LoadedBy: 6, WrittenBy: 5}) {
			f.t.Errorf("the next leader got %+v", state)
		}

		// A late load for a deleted topic of the same name.
		_, err := shares.LoadShares(f.t.Context(), billing, []share.Load{{Partition: share.Partition{Topic: "orders", TopicID: [16]byte{1}}}})
		must.Succeed(f.t, err)
		response, err := f.ask(coordinator, &kmsg.DescribeShareGroupOffsetsRequest{Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: billing}}})
		must.Succeed(f.t, err)
		var got []string
		for _, p := range response.(*kmsg.DescribeShareGroupOffsetsResponse).Groups[0].Topics[0].Partitions {
			got = append(got, fmt.Sprintf("start %d, lag %d", p.StartOffset, p.Lag))
		}
		if !slices.Equal(got, slices.Repeat([]string{"start 1, lag 2"}, testPartitions)) {
			f.t.Errorf("described %q", got)
		}
	})
}

// The end of a replaced leader's log would show a lag of 0 while records wait.
func TestReplacedLeaderGivesNoBoundsForTheLag(t *testing.T) {
	playCluster(t, 3, nil, func(f *fixture) {
		controller, others := f.roles()
		replaced := others[0]
		id, _ := controller.parts.Catalog.TopicID("orders")
		var orders []share.Partition
		for index := range int32(testPartitions) {
			orders = append(orders, share.Partition{Topic: "orders", TopicID: id, Partition: index})
		}
		answered := func() int {
			bounds, err := replaced.parts.Cluster.Shares().Local.LogBounds(f.t.Context(), orders)
			must.Succeed(f.t, err)
			return len(bounds)
		}
		if answered() == 0 {
			f.t.Fatal("the broker leads no partition")
		}
		f.block(15*time.Second, func(op vfs.Op) bool { return strings.Contains(op.Path+"/", "__cluster/") }, replaced)
		f.cutOff(replaced)
		time.Sleep(10 * time.Second)
		f.expectLed(controller, others[1])
		if count := answered(); count > 0 {
			f.t.Errorf("it still answers for %d partitions", count)
		}
	})
}
