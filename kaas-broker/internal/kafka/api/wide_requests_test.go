package api_test

import (
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// fileCalls counts the file calls of a bench. While it measures, each claim check takes one round of
// virtual time.
type fileCalls struct {
	checks, others atomic.Int64
	measuring      atomic.Bool
}

// requestCost is what one request has asked of the file server.
type requestCost struct {
	checks, others int64
	rounds         int64 // of checks, one after the other
}

const checkRound = time.Millisecond

func (c *fileCalls) mount(s *setup) {
	s.fs = faultfs.NewFault(s.fs, func(op vfs.Op) error {
		switch {
		case op.After || !c.measuring.Load():
		case op.Kind == vfs.OpCheck:
			c.checks.Add(1)
			time.Sleep(checkRound)
		default:
			c.others.Add(1)
		}
		return nil
	})
}

func (c *fileCalls) measure(request func()) requestCost {
	time.Sleep(checkRound) // All earlier checks are now too old.
	c.measuring.Store(true)
	defer c.measuring.Store(false)
	began := time.Now()
	request()
	return requestCost{checks: c.checks.Swap(0), others: c.others.Swap(0), rounds: int64(time.Since(began) / checkRound)}
}

const widePartitions = 128

// wideRequests ask about all partitions of the topic "t", and return their error codes.
func wideRequests() map[string]func(b *bench) []int16 {
	var indexes []int32
	for i := range int32(widePartitions) {
		indexes = append(indexes, i)
	}
	return map[string]func(b *bench) []int16{
		"OffsetForLeaderEpoch": func(b *bench) []int16 {
			request := epochRequest(4, "t", -1, 1)
			request.Topics[0].Partitions = mapped(indexes, func(i int32) kmsg.OffsetForLeaderEpochRequestTopicPartition {
				return kmsg.OffsetForLeaderEpochRequestTopicPartition{Partition: i, CurrentLeaderEpoch: -1, LeaderEpoch: 1}
			})
			rows := ask[*kmsg.OffsetForLeaderEpochResponse](b, request).Topics[0].Partitions
			return mapped(rows, func(row kmsg.OffsetForLeaderEpochResponseTopicPartition) int16 { return row.ErrorCode })
		},
		"ListOffsets": func(b *bench) []int16 {
			request := listRequest(8, "t", 0, -1)
			request.Topics[0].Partitions = mapped(indexes, func(i int32) kmsg.ListOffsetsRequestTopicPartition {
				return listRequest(8, "t", i, -1).Topics[0].Partitions[0]
			})
			rows := ask[*kmsg.ListOffsetsResponse](b, request).Topics[0].Partitions
			return mapped(rows, func(row kmsg.ListOffsetsResponseTopicPartition) int16 { return row.ErrorCode })
		},
		"DescribeProducers": func(b *bench) []int16 {
			request := &kmsg.DescribeProducersRequest{Topics: []kmsg.DescribeProducersRequestTopic{{Topic: "t", Partitions: indexes}}}
			rows := ask[*kmsg.DescribeProducersResponse](b, request).Topics[0].Partitions
			return mapped(rows, func(row kmsg.DescribeProducersResponseTopicPartition) int16 { return row.ErrorCode })
		},
		"DeleteRecords without effect": func(b *bench) []int16 {
			request := deleteRequest("t", 0, 0)
			request.Topics[0].Partitions = mapped(indexes, func(i int32) kmsg.DeleteRecordsRequestTopicPartition {
				return kmsg.DeleteRecordsRequestTopicPartition{Partition: i}
			})
			rows := ask[*kmsg.DeleteRecordsResponse](b, request).Topics[0].Partitions
			return mapped(rows, func(row kmsg.DeleteRecordsResponseTopicPartition) int16 { return row.ErrorCode })
		},
	}
}

func mapped[A, B any](all []A, convert func(A) B) []B {
	converted := make([]B, len(all))
	for i, one := range all {
		converted[i] = convert(one)
	}
	return converted
}

func TestPartitionsOfARequestAreCheckedConcurrently(t *testing.T) {
	const rounds = widePartitions / 64 // A volume runs 64 file calls at a time.
	for name, request := range wideRequests() {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var calls fileCalls
				b := newBench(t, calls.mount)
				topic := b.topic("t", widePartitions)
				if got, want := calls.measure(func() { request(b) }), (requestCost{checks: widePartitions, rounds: rounds}); got != want {
					t.Errorf("one request costs %+v, want %+v", got, want)
				}

				// The second request finds checks running that began too early for it.
				overlapping := calls.measure(func() {
					var first sync.WaitGroup
					first.Go(func() { request(b) })
					time.Sleep(checkRound / 2)
					request(b)
					first.Wait()
				})
				if overlapping.rounds > 2*rounds+1 {
					t.Errorf("two requests cost %+v", overlapping)
				}

				const stolen = widePartitions - 1
				b.steal(topic, stolen)
				time.Sleep(checkRound)
				for index, code := range request(b) {
					var want *kerr.Error
					if index == stolen {
						want = kerr.NotLeaderForPartition
					}
					expectCode(t, "partition "+strconv.Itoa(index), code, want)
				}
			})
		})
	}
}

func TestIDsOfARequestShareTheClaimCheckOfTheirCoordinatorPartition(t *testing.T) {
	var ids []string
	for i := range 1000 {
		ids = append(ids, "id-"+strconv.Itoa(i))
	}
	for _, request := range []kmsg.Request{
		&kmsg.DescribeGroupsRequest{Version: 5, Groups: ids},
		&kmsg.ConsumerGroupDescribeRequest{Groups: ids},
		&kmsg.ShareGroupDescribeRequest{Version: 1, GroupIDs: ids},
		&kmsg.StreamsGroupDescribeRequest{Groups: ids},
		&kmsg.DescribeShareGroupOffsetsRequest{Groups: mapped(ids, func(id string) kmsg.DescribeShareGroupOffsetsRequestGroup {
			return kmsg.DescribeShareGroupOffsetsRequestGroup{GroupID: id}
		})},
		&kmsg.DeleteGroupsRequest{Version: 2, Groups: ids},
		&kmsg.DescribeTransactionsRequest{TransactionalIDs: ids},
		&kmsg.OffsetFetchRequest{Version: 8, Groups: mapped(ids, func(id string) kmsg.OffsetFetchRequestGroup {
			return kmsg.OffsetFetchRequestGroup{Group: id}
		})},
	} {
		t.Run(kmsg.NameForKey(request.Key()), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var calls fileCalls
				b := groupBench(t, calls.mount, func(s *setup) {
					s.groups.Features = func() coordinator.Features { return coordinator.Features{ShareGroups: true, StreamsGroups: true} }
				})
				got := calls.measure(func() { b.reply(request) })
				if got.checks != slot.DefaultCount || got.others != 0 || got.rounds > slot.DefaultCount {
					t.Errorf("%d ids in %d coordinator partitions cost %+v", len(ids), slot.DefaultCount, got)
				}
			})
		})
	}
}
