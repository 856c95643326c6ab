package api_test

import (
	"context"
	"fmt"
	"math"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.opentelemetry.io/otel/metric/noop"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/sharesession"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/sharepartition"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/groupconfig"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
)

// shareStore stands in for the coordinator of one group and one topic.
type shareStore struct {
	mu      sync.Mutex
	states  map[int32]*share.State
	next    int64 // state epoch
	failure error
	latency time.Duration // of the response to a write
	writes  int           // calls
}

func (s *shareStore) with(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.next++
	f()
}

func (s *shareStore) LoadShares(_ context.Context, _ string, loads []share.Load) (results []share.Loaded, err error) {
	s.with(func() {
		if err = s.failure; err != nil {
			return
		}
		for _, l := range loads {
			state, err := l.Apply(s.states[l.Partition.Partition], s.next)
			if results = append(results, share.Loaded{State: state, Err: err}); err == nil {
				s.states[l.Partition.Partition] = &state
			}
		}
	})
	return results, err
}

func (s *shareStore) WriteShares(_ context.Context, _ string, writes []share.Write) (results []error, err error) {
	var latency time.Duration
	s.with(func() {
		if err, latency = s.failure, s.latency; err != nil {
			return
		}
		s.writes++
		for _, w := range writes {
			state, changed, err := w.Apply(s.states[w.Partition.Partition])
			if results = append(results, err); changed {
				s.states[w.Partition.Partition] = &state
			}
		}
	})
	time.Sleep(latency)
	return results, err
}

// queueBench is a broker with the topic "jobs" of two partitions, in virtual time.
type queueBench struct {
	*bench

	jobs     *catalog.Topic
	store    shareStore
	quota    fixedQuota
	settings groupconfig.Share // set before the first request
}

func withQueue(t *testing.T, test func(q *queueBench), choose ...func(*setup)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		q := &queueBench{quota: fixedQuota{bytes: math.MaxInt}, settings: groupconfig.Share{
			LockDuration: 30 * time.Second, DeliveryLimit: 5, MaxLocks: 100, RenewEnabled: true, OffsetReset: "earliest",
		}}
		q.store.states = map[int32]*share.State{}
		manager := sharepartition.New(sharepartition.Options{
			Store: &q.store, Settings: func(string) groupconfig.Share { return q.settings }, Records: noop.Int64Counter{},
			Now: func() time.Time { return time.UnixMilli(10_000) },
		})
		q.bench = newBench(t, append(choose, func(s *setup) {
			s.fetchQuota, s.sharePartitions, s.shareSessions = &q.quota, manager, sharesession.New(manager, 8, noop.Int64UpDownCounter{})
		})...)
		var running sync.WaitGroup
		running.Go(func() { _ = manager.Run(t.Context()) })
		t.Cleanup(running.Wait)
		q.jobs = q.topic("jobs", 2, "segment.ms", "9000000000000") // the records are from 1970, the markers are not
		test(q)
	})
}

// add appends a batch to partition 0 for each word, with a record for each letter.
func (q *queueBench) add(batches ...string) {
	for _, letters := range batches {
		q.write("jobs", 0, strings.Split(letters, "")...)
	}
}

func (q *queueBench) reset(start int64) {
	q.store.with(func() { q.store.states[0] = new(share.Reset(q.store.states[0], start, q.store.next)) })
}

// stored checks the end offset and the unfinished ranges of partition 0.
func (q *queueBench) stored(want string) {
	q.t.Helper()
	var progress share.Progress
	q.store.with(func() { progress = q.store.states[0].Progress })
	if got := fmt.Sprintf("{%d %v}", progress.End, progress.Unfinished); got != want {
		q.t.Errorf("stored %s, want %s", got, want)
	}
}

// queueWorker is a member whose session has partition 0. Its requests have the embedded one's fields.
type queueWorker struct {
	kmsg.ShareFetchRequest

	q *queueBench
}

func (q *queueBench) worker(id string) *queueWorker {
	return &queueWorker{q: q, ShareFetchRequest: kmsg.ShareFetchRequest{
		Version: 2, GroupID: new("workers"), MemberID: &id, MaxBytes: 1 << 20, MaxRecords: 100,
		Topics: []kmsg.ShareFetchRequestTopic{{TopicID: q.jobs.ID, Partitions: make([]kmsg.ShareFetchRequestTopicPartition, 1)}},
	}}
}

type ackBatch = kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch

func acked(first, last int64, types ...int8) ackBatch {
	return ackBatch{FirstOffset: first, LastOffset: last, AcknowledgeTypes: types}
}

func appendCode(words []string, prefix string, code int16) []string {
	if code == 0 {
		return words
	}
	return append(words, prefix+kerr.TypedErrorForCode(code).Message)
}

// fetches checks a response's errors, its acquired ranges as FIRST-LAST#DELIVERIES, and the first
// letter of each record that it carries.
func (w *queueWorker) fetches(want string, batches ...ackBatch) {
	w.q.t.Helper()
	w.Topics[0].Partitions[0].AcknowledgementBatches = batches
	_, reply := w.q.reply(&w.ShareFetchRequest)
	w.ShareSessionEpoch++
	response := reply.Message.(*kmsg.ShareFetchResponse)
	words := appendCode(nil, "request:", response.ErrorCode)
	for t, topic := range response.Topics {
		for i, p := range topic.Partitions {
			words = appendCode(appendCode(words, "ack:", p.AcknowledgeErrorCode), "", p.ErrorCode)
			for _, r := range p.AcquiredRecords {
				words = append(words, fmt.Sprintf("%d-%d#%d", r.FirstOffset, r.LastOffset, r.DeliveryCount))
			}
			if section := reply.Sections[t][i]; section != nil {
				data, letters := make([]byte, section.Size()), ""
				_, err := section.ReadAt(data, 0)
				must.Succeed(w.q.t, err)
				section.Release()
				for _, value := range values(w.q.t, data) {
					letters += strings.Trim(value[:1], "\x00") // a marker's value begins with 0
				}
				words = append(words, letters)
			}
		}
	}
	if got := strings.Join(words, " "); got != want {
		w.q.t.Errorf("fetched %q, want %q", got, want)
	}
}

func (w *queueWorker) acknowledges(want string, batches ...ackBatch) {
	w.q.t.Helper()
	partitions := make([]kmsg.ShareAcknowledgeRequestTopicPartition, 1)
	for _, b := range batches {
		partitions[0].AcknowledgementBatches = append(partitions[0].AcknowledgementBatches, kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch(b))
	}
	response := ask[*kmsg.ShareAcknowledgeResponse](w.q.bench, &kmsg.ShareAcknowledgeRequest{
		Version: 2, GroupID: w.GroupID, MemberID: w.MemberID, ShareSessionEpoch: w.ShareSessionEpoch, IsRenewAck: w.IsRenewAck,
		Topics: []kmsg.ShareAcknowledgeRequestTopic{{TopicID: w.q.jobs.ID, Partitions: partitions}},
	})
	w.ShareSessionEpoch++
	words := appendCode(nil, "request:", response.ErrorCode)
	if words == nil {
		words = appendCode(nil, "", response.Topics[0].Partitions[0].ErrorCode)
	}
	if got := strings.Join(words, " "); got != want {
		w.q.t.Errorf("acknowledged with %q, want %q", got, want)
	}
}

// wokenBy checks that an event ends a long poll at once.
func (w *queueWorker) wokenBy(event func(), want string) {
	w.q.t.Helper()
	w.MaxWaitMillis = 20_000
	var polling sync.WaitGroup
	polling.Go(func() { w.fetches(want) })
	synctest.Wait()
	began := time.Now()
	event()
	polling.Wait()
	if w.MaxWaitMillis = 0; time.Since(began) > time.Second {
		w.q.t.Errorf("the poll took %v of virtual time", time.Since(began))
	}
}
