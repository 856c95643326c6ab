package api_test

import (
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// coldServer is a file system that is not known to be local.
type coldServer struct{ hook atomic.Pointer[vfs.Hook] }

func (c *coldServer) mount(s *setup) {
	s.fs = faultfs.NewFault(s.fs, func(op vfs.Op) error {
		if hook := c.hook.Load(); hook != nil && !op.After {
			return (*hook)(op)
		}
		return nil
	})
}

// cool lets the records grow old and their files be closed, and then sets the hook.
func (c *coldServer) cool(hook vfs.Hook) {
	time.Sleep(20 * time.Second)
	c.hook.Store(&hook)
}

// hang is cool with a hook that blocks some calls of partition 0.
func (c *coldServer) hang(kind vfs.OpKind) (resume func()) {
	resumed := make(chan struct{})
	c.cool(func(op vfs.Op) error {
		if op.Kind == kind && strings.HasSuffix(op.Path, "/0") {
			<-resumed
		}
		return nil
	})
	return func() { close(resumed) }
}

const coldRead = 5 * time.Millisecond

func delayReads(op vfs.Op) error {
	if op.Kind == vfs.OpReadAt {
		time.Sleep(coldRead)
	}
	return nil
}

// coldTopic has one record in each partition. The request is for all of them.
func coldTopic(b *bench, partitions int32) *kmsg.FetchRequest {
	topic := b.topic("t", partitions)
	request := fetchRequest(12, topic, 0, 0)
	request.MaxWaitMillis, request.Topics[0].Partitions = 500, nil
	for i := range partitions {
		b.write("t", i, "a")
		request.Topics[0].Partitions = append(request.Topics[0].Partitions, fetchRequest(12, topic, i, 0).Topics[0].Partitions...)
	}
	return request
}

// fetchesWithin checks each partition's values or error, and the virtual time of the request.
func (b *bench) fetchesWithin(limit time.Duration, request *kmsg.FetchRequest, want ...string) {
	b.t.Helper()
	began := time.Now()
	header, reply := b.reply(request)
	took := time.Since(began)
	var got []string
	for _, p := range read[*kmsg.FetchResponse](b, header, request, reply).Topics[0].Partitions {
		got = append(got, strings.Join(appendCode(values(b.t, p.RecordBatches), "", p.ErrorCode), ""))
	}
	if !slices.Equal(got, want) || took > limit {
		b.t.Errorf("fetched %q in %v, want %q within %v", got, took, want, limit)
	}
}

func TestColdPartitionsAreFetchedConcurrently(t *testing.T) {
	for isolation := range int8(2) {
		synctest.Test(t, func(t *testing.T) {
			var server coldServer
			b := newBench(t, server.mount)
			request := coldTopic(b, 20)
			request.IsolationLevel = isolation
			server.cool(delayReads)
			// This server has no page cache, so the search, the load and the check each wait for it.
			b.fetchesWithin(3*coldRead, request, slices.Repeat([]string{"a"}, 20)...)
		})
	}
}

func TestColdPartitionKeepsTheFirstBatchOfTheResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var server coldServer
		b := newBench(t, server.mount)
		request := coldTopic(b, 2)
		server.cool(delayReads)
		b.write("t", 1, "b")
		request.MaxBytes, request.Topics[0].Partitions[1].FetchOffset = 1, 1
		b.fetchesWithin(time.Second, request, "a", "")
	})
}

func TestColdFetchWaitsForMinBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var server coldServer
		b := newBench(t, server.mount)
		request := coldTopic(b, 1)
		request.MinBytes = 200
		server.cool(delayReads)
		time.AfterFunc(100*time.Millisecond, func() { b.write("t", 0, "b") })
		time.AfterFunc(200*time.Millisecond, func() { b.write("t", 0, "c") })
		b.fetchesWithin(300*time.Millisecond, request, "abc")
	})
}

func TestHangingPartitionHoldsBackNoOther(t *testing.T) {
	for _, kind := range []vfs.OpKind{vfs.OpParent, vfs.OpOpenWrite, vfs.OpReadAt} {
		synctest.Test(t, func(t *testing.T) {
			var server coldServer
			b := newBench(t, server.mount)
			request := coldTopic(b, 2)
			resume := server.hang(kind)
			b.fetchesWithin(100*time.Millisecond, request, "", "a")
			b.fetchesWithin(0, request, "", "a")
			time.Sleep(time.Minute)
			b.fetchesWithin(0, request, kerr.KafkaStorageError.Message, "a")
			b.fetchesWithin(0, request, "", "a")
			resume()
			synctest.Wait()
			b.fetchesWithin(0, request, "a", "a")
		})
	}
}

func TestHangingClaimCheckHoldsBackNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var server coldServer
		b := newBench(t, server.mount)
		request := coldTopic(b, 2)
		request.Topics[0].Partitions[0].FetchOffset, request.Topics[0].Partitions[1].FetchOffset = 1, 1
		defer server.hang(vfs.OpCheck)()
		time.AfterFunc(time.Second, func() { b.write("t", 1, "b") })
		b.fetchesWithin(1100*time.Millisecond, request, "", "b")
	})
}

func TestUnconfirmedPartitionIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var server coldServer
		b := newBench(t, server.mount)
		request := coldTopic(b, 2)
		wanted := request.Topics[0].Partitions
		wanted[0].FetchOffset, wanted[1].FetchOffset = 1, 1
		defer server.hang(vfs.OpCheck)()
		b.fetchesWithin(2600*time.Millisecond, request, kerr.NotLeaderForPartition.Message, "")
		wanted[0].CurrentLeaderEpoch, wanted[1].FetchOffset = 1<<30, 0
		b.fetchesWithin(100*time.Millisecond, request, kerr.NotLeaderForPartition.Message, "a")
	})
}

func TestFetchWaitsWhileSlowClaimChecksEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var server coldServer
		b := newBench(t, server.mount)
		request := coldTopic(b, 4)
		for i := range request.Topics[0].Partitions {
			request.Topics[0].Partitions[i].FetchOffset = 1
		}
		var checks atomic.Int64
		server.cool(func(op vfs.Op) error {
			if op.Kind == vfs.OpCheck {
				time.Sleep(time.Duration(checks.Add(1)) * 1500 * time.Millisecond)
			}
			return nil
		})
		b.fetchesWithin(7*time.Second, request, "", "", "", "")
		server.hook.Store(nil)
	})
}

func TestTakeoverBesideRecords(t *testing.T) {
	duringTakeover(t, time.Second, func(b *bench, moving *catalog.Topic, began time.Time) {
		b.write("open", 0, "a")
		open, _ := b.catalog.Snapshot().ByName("open")
		request := fetchRequest(12, open, 0, 0)
		request.SessionEpoch = 0
		session := b.fetch(request).SessionID
		request.Topics = append(request.Topics, fetchRequest(12, moving, 0, -1).Topics...)
		request.SessionID, request.SessionEpoch = session, 1
		topics := b.fetch(request).Topics
		if len(topics) != 1 || len(values(t, topics[0].Partitions[0].RecordBatches)) != 1 || time.Since(began) > 0 {
			t.Errorf("in a session: %+v after %v", topics, time.Since(began))
		}
		request.SessionID, request.SessionEpoch = 0, -1
		topics = b.fetch(request).Topics
		code, got := topics[1].Partitions[0].ErrorCode, values(t, topics[0].Partitions[0].RecordBatches)
		if code != kerr.NotLeaderForPartition.Code || len(got) != 1 || time.Since(began) != 500*time.Millisecond {
			t.Errorf("without a session: error %d and records %q after %v", code, got, time.Since(began))
		}
	})
}

func TestFailedLoadIsReportedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var server coldServer
		b := newBench(t, server.mount)
		request := coldTopic(b, 2)
		server.cool(func(op vfs.Op) error {
			if op.Kind == vfs.OpReadAt && strings.HasSuffix(op.Path, "/0") {
				return syscall.EIO
			}
			return nil
		})
		b.fetchesWithin(0, request, kerr.KafkaStorageError.Message, "a")
		server.hook.Store(nil)
		b.fetchesWithin(0, request, "a", "a")
	})
}

func TestHangingPartitionHoldsBackNoShareFetch(t *testing.T) {
	for _, kind := range []vfs.OpKind{vfs.OpReadAt, vfs.OpCheck} {
		var server coldServer
		withQueue(t, func(q *queueBench) {
			w := q.worker("w")
			w.Topics[0].Partitions = append(w.Topics[0].Partitions, kmsg.ShareFetchRequestTopicPartition{Partition: 1})
			w.fetches("") // the next turn is that of partition 0
			q.add("a")
			q.write("jobs", 1, "b")
			resume := server.hang(kind)
			w.fetches("0-0#1 b")
			time.Sleep(3 * time.Second)
			w.wokenBy(resume, "0-0#1 a")
		}, server.mount)
	}
}

func TestColdPartitionKeepsItsTurnInAShareFetch(t *testing.T) {
	var server coldServer
	withQueue(t, func(q *queueBench) {
		w := q.worker("w")
		w.MaxRecords = 1
		w.Topics[0].Partitions = append(w.Topics[0].Partitions, kmsg.ShareFetchRequestTopicPartition{Partition: 1})
		w.fetches("")
		q.write("jobs", 1, "old")
		server.cool(delayReads)
		w.MaxWaitMillis = 500
		q.add("a")
		w.fetches("0-0#1 a")
		q.add("b")
		w.fetches("0-0#1 o")
	}, server.mount)
}

func TestHangingPartitionHoldsBackNoTimeLookup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var server coldServer
		b := newBench(t, server.mount)
		coldTopic(b, 2)
		request := listRequest(10, "t", 0, 1000)
		request.TimeoutMillis = 2000
		request.Topics[0].Partitions = append(request.Topics[0].Partitions, listRequest(10, "t", 1, 1000).Topics[0].Partitions...)
		defer server.hang(vfs.OpReadAt)()
		rows := ask[*kmsg.ListOffsetsResponse](b, request).Topics[0].Partitions
		if rows[0].ErrorCode != kerr.RequestTimedOut.Code || rows[1].ErrorCode != 0 || rows[1].Offset != 0 {
			t.Errorf("got %+v, want a timeout and offset 0", rows)
		}
	})
}

func TestSlowConsumerGetsItsColdPartitionBesideABusyOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var server coldServer
		b := newBench(t, server.mount)
		request := coldTopic(b, 2)
		server.cool(func(op vfs.Op) error {
			if op.Kind == vfs.OpReadAt && strings.HasSuffix(op.Path, "/0") {
				time.Sleep(150 * time.Millisecond)
			}
			return nil
		})
		for _, cold := range []string{"", "a"} {
			b.fetchesWithin(100*time.Millisecond, request, cold, "a")
			time.Sleep(45 * time.Second)
		}
	})
}

func TestSlowFileServerGetsTheLoadsOfOneResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var server coldServer
		b := newBench(t, server.mount)
		request := coldTopic(b, 20)
		request.MaxBytes = 100 // between one batch and two
		var reads atomic.Int32
		server.cool(func(op vfs.Op) error {
			if op.Kind == vfs.OpReadAt {
				reads.Add(1)
				time.Sleep(200 * time.Millisecond)
			}
			return nil
		})
		time.AfterFunc(150*time.Millisecond, func() {
			if got := reads.Load(); got != 2 {
				t.Errorf("%d partitions are being read, want 2", got)
			}
		})
		ask[*kmsg.FetchResponse](b, request)
	})
}

func TestHangingLoadDoesNotUseUpTheResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var server coldServer
		b := newBench(t, server.mount)
		request := coldTopic(b, 2)
		request.MaxBytes, request.MaxWaitMillis = 1, 20_000
		defer server.hang(vfs.OpReadAt)()
		b.fetchesWithin(500*time.Millisecond, request, "", "a")
		b.fetchesWithin(0, request, "", "a")
		time.Sleep(time.Minute)
		b.fetchesWithin(0, request, kerr.KafkaStorageError.Message, "a")
		b.fetchesWithin(0, request, "", "a") // the report does not make the load count again
	})
}

func TestSlowShareConsumerGetsAPartitionWithSlowClaimChecks(t *testing.T) {
	var server coldServer
	withQueue(t, func(q *queueBench) {
		w := q.worker("w")
		w.Topics[0].Partitions = append(w.Topics[0].Partitions, kmsg.ShareFetchRequestTopicPartition{Partition: 1})
		w.fetches("")
		q.add("a")
		server.cool(func(op vfs.Op) error {
			if op.Kind == vfs.OpCheck && strings.HasSuffix(op.Path, "/0") {
				time.Sleep(300 * time.Millisecond)
			}
			return nil
		})
		for _, want := range []string{"0-0#1 b", "0-0#1 a 1-1#1 b"} {
			q.write("jobs", 1, "b")
			w.fetches(want)
			time.Sleep(5 * time.Second)
		}
	}, server.mount)
}
