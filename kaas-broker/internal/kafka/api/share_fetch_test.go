package api_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/sharepartition"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/groupconfig"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-storage"
)

func TestShareFetchLimits(t *testing.T) {
	withQueue(t, func(q *queueBench) {
		q.settings.MaxLocks = 8
		q.add("abc", "def", "gh", "ij")
		a, b := q.worker("a"), q.worker("b")
		a.MaxRecords = 2
		a.fetches("0-2#1 abc")
		a.ShareAcquireMode = 1
		a.fetches("3-4#1 def")
		b.MaxBytes = 1
		b.fetches("5-5#1 def")
		b.fetches("6-7#1 gh")
		b.fetches("")
		b.wokenBy(func() { a.acknowledges("", acked(1, 4, ackAccept)) }, "8-9#1 ij")
		b.wokenBy(func() { a.acknowledges("", acked(0, 0, ackRelease)) }, "0-0#2 abc")
		b.wokenBy(func() { q.add("k") }, "10-10#1 k")
	})
}

func TestShareFetchOfNoBytesWaitsAndAcquiresNothing(t *testing.T) {
	withQueue(t, func(q *queueBench) {
		q.add("a")
		a, began := q.worker("a"), time.Now()
		a.MaxWaitMillis = 1000
		for _, a.MaxBytes = range []int32{0, -1} {
			a.fetches("")
		}
		if took := time.Since(began); took < 2*time.Second {
			t.Errorf("two polls took %v of virtual time", took)
		}
		a.MaxBytes = 1
		a.fetches("0-0#1 a")
	})
}

func TestShareFetchRotatesPartitions(t *testing.T) {
	withQueue(t, func(q *queueBench) {
		a := q.worker("a")
		a.MaxRecords, a.Topics[0].Partitions = 1, []kmsg.ShareFetchRequestTopicPartition{{}, {Partition: 1}}
		a.fetches("")
		q.add("a", "b")
		q.write("jobs", 1, "x")
		q.write("jobs", 1, "y")
		for _, want := range []string{"0-0#1 a", "0-0#1 x"} {
			a.fetches(want)
			a.acknowledges("")
		}
		a.MaxRecords, a.ForgottenTopicsData = 9, []kmsg.ShareFetchRequestForgottenTopicsData{{TopicID: q.jobs.ID, Partitions: []int32{1}}}
		a.fetches("1-1#1 b")
	})
}

func TestShareFetchStoresItsStart(t *testing.T) {
	for reset, want := range map[groupconfig.OffsetReset][2]string{
		"earliest": {"0-2#1 abc", "{0 []}"}, "latest": {"", "{3 []}"},
		"by_duration:PT8S": {"1-2#1 abc", "{1 []}"}, "by_duration:PT1S": {"", "{3 []}"},
	} {
		withQueue(t, func(q *queueBench) {
			q.settings.OffsetReset = reset
			q.add("abc")
			q.worker("a").fetches(want[0])
			q.stored(want[1])
		})
	}
}

func TestShareFetchDeliversTheLastAttemptAlone(t *testing.T) {
	withQueue(t, func(q *queueBench) {
		q.settings.DeliveryLimit = 3
		q.add("ab")
		a := q.worker("a")
		a.fetches("0-1#1 ab")
		a.fetches("0-1#2 ab", acked(0, 1, ackRelease))
		q.add("c")
		a.fetches("0-0#3 ab", acked(0, 1, ackRelease))
		a.fetches("1-1#3 ab", acked(0, 0, ackRelease))
		a.fetches("2-2#1 c")
	})
}

func TestShareFetchOmitsWhatLiesBetweenDistantRecords(t *testing.T) {
	withQueue(t, func(q *queueBench) {
		for _, value := range []string{"a", strings.Repeat("b", 70<<10), "c"} {
			q.write("jobs", 0, value)
		}
		a := q.worker("a")
		a.fetches("0-2#1 abc")
		a.fetches("0-0#2 a", acked(0, 2, ackRelease, ackAccept, ackRelease))
		a.fetches("2-2#2 c")
	})
}

func TestShareFetchSkipsDeletedRecords(t *testing.T) {
	withQueue(t, func(q *queueBench) {
		q.settings.MaxLocks = 2
		q.add("ab", "cd")
		a := q.worker("a")
		a.fetches("0-1#1 ab")
		_, err := q.partition(q.jobs, 0).DeleteRecords(q.t.Context(), 3)
		must.Succeed(q.t, err)
		a.fetches("3-3#1 cd", acked(0, 1, ackRelease))
	})
}

func TestShareFetchOfTransactions(t *testing.T) {
	for committed, want := range map[bool]string{false: "0-0#1 2-2#1 4-4#1 6-6#1 8-8#1 abcde", true: "2-2#1 6-6#1 bcd"} {
		withQueue(t, func(q *queueBench) {
			q.settings.ReadCommitted = committed
			log := q.partition(q.jobs, 0)
			for i, value := range []string{"a", "b", "c", "d", "e"} {
				verified, _ := log.Verify(1, 0)
				ticket, err := log.Append(build(q.t, func(b *batch.Builder) {
					b.Transactional, b.ProducerID, b.ProducerEpoch, b.BaseSequence = true, 1, 0, int32(i)
				}, value), storage.AppendOptions{Verified: verified})
				if err == nil && value != "e" {
					ticket, err = log.AppendMarker(storage.MarkerAppend{ProducerID: 1, Marker: batch.Marker{Commit: i%2 == 1}})
				}
				must.Succeed(q.t, err)
				must.Succeed(q.t, ticket.WaitDurable(q.t.Context()))
			}
			q.worker("a").fetches(want)
		})
	}
}

func TestShareFetchSeesAReset(t *testing.T) {
	withQueue(t, func(q *queueBench) {
		q.add("abc")
		a := q.worker("a")
		a.fetches("0-2#1 abc")
		q.reset(1)
		q.worker("b").fetches("1-2#1 abc")
		q.reset(2)
		time.Sleep(6 * time.Second)
		a.fetches("2-2#1 abc")
		q.reset(0)
		a.acknowledges("NOT_LEADER_FOR_PARTITION", acked(2, 2, ackAccept))
		q.stored("{0 []}")
		q.reset(50)
		a.fetches("")
		q.stored("{3 []}")
	})
}

func TestShareFetchDeliversReusedOffsets(t *testing.T) {
	withQueue(t, func(q *queueBench) {
		q.add("abc")
		// The previous leader had delivered two records that this log has lost.
		previous := int32(q.partition(q.jobs, 0).Epoch()) - 1
		q.store.states[0] = &share.State{Progress: share.Progress{End: 2}, LoadedBy: previous, WrittenBy: previous}
		q.worker("a").fetches("0-2#1 abc")
	})
}

func TestShareFetchFromAReplacedLeader(t *testing.T) {
	for _, batches := range [][]string{nil, {"abc"}} {
		withQueue(t, func(q *queueBench) {
			a := q.worker("a")
			a.fetches("")
			q.add(batches...)
			time.Sleep(2500 * time.Millisecond) // the last claim check becomes too old
			q.steal(q.jobs, 0)
			a.fetches("NOT_LEADER_FOR_PARTITION")
		})
	}
}

func TestShareFetchHidesCoordinatorErrors(t *testing.T) {
	withQueue(t, func(q *queueBench) {
		q.add("abc")
		q.store.failure = coordinator.ErrNotCoordinator
		a := q.worker("a")
		a.fetches("")
		a.wokenBy(func() { q.store.with(func() { q.store.failure = nil }) }, "0-2#1 abc")
	})
}

func TestShareFetchOverItsQuotaOnlyAcknowledges(t *testing.T) {
	withQueue(t, func(q *queueBench) {
		q.add("a", "b")
		a := q.worker("a")
		q.quota.bytes = 1
		a.fetches("0-0#1 a")
		q.quota.wait = time.Second
		a.fetches("", acked(0, 0, ackAccept))
		q.stored("{1 []}")
		q.quota.wait = 0
		a.fetches("1-1#1 b")
	})
}

func TestShareFetchUnloadsOnlyIdlePartitions(t *testing.T) {
	withQueue(t, func(q *queueBench) {
		q.settings.LockDuration = time.Hour
		q.add("ab")
		a := q.worker("a")
		a.fetches("0-1#1 ab")
		time.Sleep(70 * time.Second)
		a.acknowledges("", acked(0, 1, ackAccept, ackRelease))
		time.Sleep(70 * time.Second)
		q.store.with(func() { q.store.writes = 0 })
		time.Sleep(10 * time.Second)
		if synctest.Wait(); q.store.writes > 0 {
			q.t.Error("the partition is still loaded")
		}
		a.fetches("1-1#2 ab")
	})
}

func TestShareFetchRefusals(t *testing.T) {
	withQueue(t, func(q *queueBench) {
		q.add("a")
		for _, c := range []struct {
			want   string
			change func(*queueWorker)
		}{
			{"request:SHARE_SESSION_NOT_FOUND", func(w *queueWorker) { w.ShareSessionEpoch = 1 }},
			{"request:INVALID_REQUEST", func(w *queueWorker) { w.GroupID = nil }},
			{"request:INVALID_REQUEST", func(w *queueWorker) { w.MemberID = new("") }},
			{"request:INVALID_REQUEST", func(w *queueWorker) { w.MemberID = new(strings.Repeat("a", 37)) }},
			{"request:INVALID_REQUEST", func(w *queueWorker) { w.IsRenewAck = true }},
			{"request:INVALID_REQUEST", func(w *queueWorker) { w.ShareAcquireMode = 2 }},
			{"request:INVALID_REQUEST", func(w *queueWorker) {
				w.ForgottenTopicsData = []kmsg.ShareFetchRequestForgottenTopicsData{{Partitions: make([]int32, sharepartition.MaxLoaded)}}
			}},
			{"UNKNOWN_TOPIC_ID", func(w *queueWorker) { w.Topics[0].TopicID[0]++ }},
			{"UNKNOWN_TOPIC_OR_PARTITION", func(w *queueWorker) { w.Topics[0].Partitions[0].Partition = -1 }},
			{"request:INVALID_SHARE_SESSION_EPOCH", func(w *queueWorker) { w.ShareSessionEpoch = 2 }},
		} {
			w := q.worker("a")
			c.change(w)
			w.fetches(c.want)
		}
		q.worker("a").fetches("request:INVALID_REQUEST", acked(0, 0, ackAccept))
		q.worker("a").acknowledges("request:INVALID_SHARE_SESSION_EPOCH")
	})
}

// unreadable denies only Read, on one type of resource.
type unreadable auth.ResourceType

func (u unreadable) Authorize(s *auth.Subject, operation auth.Operation, r auth.Resource) bool {
	return u.AuthorizeAny(s, operation, r.Type)
}

func (u unreadable) AuthorizeAny(_ *auth.Subject, operation auth.Operation, t auth.ResourceType) bool {
	return operation != auth.Read || t != auth.ResourceType(u)
}

func TestShareFetchNeedsReadOnGroupAndTopic(t *testing.T) {
	for resource, want := range map[auth.ResourceType]string{auth.Group: "request:GROUP_AUTHORIZATION_FAILED", auth.Topic: "TOPIC_AUTHORIZATION_FAILED"} {
		withQueue(t, func(q *queueBench) {
			q.add("a")
			a := q.worker("a")
			a.fetches(want)
			a.acknowledges(want, acked(0, 0, ackAccept))
		}, func(s *setup) { s.authorizer = unreadable(resource) })
	}
}
