package api_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// readACL counts the checks of Read, of which each fetched partition makes one.
type readACL struct {
	checks atomic.Int64
	denied atomic.Bool
}

func (a *readACL) Authorize(_ *auth.Subject, operation auth.Operation, _ auth.Resource) bool {
	if operation != auth.Read {
		return true
	}
	a.checks.Add(1)
	return !a.denied.Load()
}

func (*readACL) AuthorizeAny(*auth.Subject, auth.Operation, auth.ResourceType) bool { return true }

// sessionConsumer fetches all partitions of a topic in one session.
type sessionConsumer struct {
	b         *bench
	topic     *catalog.Topic
	isolation int8
	id, epoch int32
	offsets   []int64
	sent      []int64
	known     []kmsg.FetchResponseTopicPartition // without the records of earlier responses
}

func newSessionConsumer(b *bench, topic *catalog.Topic) *sessionConsumer {
	return &sessionConsumer{
		b: b, topic: topic,
		offsets: make([]int64, topic.Partitions), known: make([]kmsg.FetchResponseTopicPartition, topic.Partitions),
	}
}

// fullRequest has no session.
func (c *sessionConsumer) fullRequest() *kmsg.FetchRequest {
	request := fetchRequest(12, c.topic, 0, 0)
	request.IsolationLevel = c.isolation
	rows := slices.Repeat(request.Topics[0].Partitions, len(c.offsets))
	for i := range rows {
		rows[i].Partition, rows[i].FetchOffset = int32(i), c.offsets[i]
	}
	request.Topics[0].Partitions = rows
	return request
}

func (c *sessionConsumer) poll(maxWait time.Duration) (rows []kmsg.FetchResponseTopicPartition) {
	c.b.t.Helper()
	request := c.fullRequest()
	request.SessionID, request.SessionEpoch, request.MaxWaitMillis = c.id, c.epoch, int32(maxWait.Milliseconds())
	request.Topics[0].Partitions = slices.DeleteFunc(request.Topics[0].Partitions, func(p kmsg.FetchRequestTopicPartition) bool {
		return c.epoch > 0 && c.sent[p.Partition] == p.FetchOffset
	})
	response := c.b.fetch(request)
	must.Succeed(c.b.t, kerr.ErrorForCode(response.ErrorCode))
	c.id, c.epoch, c.sent = response.SessionID, c.epoch+1, slices.Clone(c.offsets)
	for i := range c.known {
		c.known[i].RecordBatches = nil
	}
	for _, topic := range response.Topics {
		rows = append(rows, topic.Partitions...)
	}
	for _, row := range rows {
		c.known[row.Partition] = row
		c.offsets[row.Partition] = max(c.offsets[row.Partition], endOfBatches(row.RecordBatches))
	}
	return rows
}

// endOfBatches is the offset after the last whole batch, or -1.
func endOfBatches(set []byte) int64 {
	end := int64(-1)
	for b, rest, err := batch.Next(set); err == nil; b, rest, err = batch.Next(rest) {
		end = b.LastOffset() + 1
	}
	return end
}

func checkFetchBounds(t testing.TB, request *kmsg.FetchRequest, response *kmsg.FetchResponse) {
	t.Helper()
	for _, topic := range response.Topics {
		for _, row := range topic.Partitions {
			end := endOfBatches(row.RecordBatches)
			if end > row.HighWatermark || request.IsolationLevel == 1 && end > row.LastStableOffset {
				t.Errorf("records end at %d, with high watermark %d and last stable offset %d", end, row.HighWatermark, row.LastStableOffset)
			}
		}
	}
}

func TestFetchStaysBelowItsHighWatermarkWhileProducing(t *testing.T) {
	const count = 3000
	b := newBench(t)
	topic := b.topic("t", 1)
	log := b.partition(topic, 0)
	for offset := int64(0); offset < count && !t.Failed(); offset++ {
		request := fetchRequest(12, topic, 0, offset)
		request.IsolationLevel = int8(offset % 2)
		if offset > 0 { // this check waits for a commit that is being published
			request.Topics[0].Partitions[0].LastFetchedEpoch = int32(log.Epoch())
		}
		ticket, err := log.Append(records(t, "a"), storage.AppendOptions{})
		must.Succeed(t, err)
		for try := 0; try < 10 && log.Offsets().HighWatermark == offset; try++ {
			b.fetch(request) // checks the bounds
		}
		must.Succeed(t, ticket.WaitDurable(t.Context()))
	}
}

func TestFetchSessionReadsOnlyChangedPartitions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var acl readACL
		b := newBench(t, func(s *setup) { s.authorizer = &acl })
		c := newSessionConsumer(b, b.topic("t", 40))
		c.poll(0)
		c.poll(0)
		for partition := range int32(5) {
			acl.checks.Store(0)
			b.write("t", partition, "a")
			if rows := c.poll(time.Minute); len(rows) != 1 || c.offsets[partition] != 1 {
				t.Fatalf("partition %d: got %+v", partition, rows)
			}
			if read := acl.checks.Load(); read > 2 {
				t.Errorf("read %d partitions, want only this one and the previous one", read)
			}
		}
	})
}

func TestParkedPartitionEndsALongPoll(t *testing.T) {
	for name, change := range map[string]func(*bench){
		"append":   func(b *bench) { b.write("t", 7, "a") },
		"deletion": func(b *bench) { b.remove("t") },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newBench(t)
				c := newSessionConsumer(b, b.topic("t", 10))
				c.poll(0)
				c.poll(0)
				began := time.Now()
				time.AfterFunc(time.Minute, func() { change(b) })
				if rows := c.poll(time.Hour); len(rows) == 0 || time.Since(began) != time.Minute {
					t.Errorf("got %d partitions after %v", len(rows), time.Since(began))
				}
				synctest.Wait()
			})
		})
	}
}

func TestParkedPartitionOfAFencedLeaderFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t)
		c := newSessionConsumer(b, b.topic("t", 10))
		c.poll(0)
		c.poll(0)
		b.steal(c.topic, 3)
		if rows := c.poll(2 * time.Second); len(rows) != 1 || rows[0].ErrorCode != kerr.NotLeaderForPartition.Code {
			t.Errorf("got %+v", rows)
		}
	})
}

func TestParkedSessionMatchesFullFetches(t *testing.T) {
	for seed := range uint64(8) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { compareSessionWithFullFetches(t, seed) })
		})
	}
}

func compareSessionWithFullFetches(t *testing.T, seed uint64) {
	var acl readACL
	random := rand.New(rand.NewPCG(seed, 0))
	b := newBench(t, func(s *setup) { s.authorizer = &acl })
	c := newSessionConsumer(b, b.topic("t", 12))
	c.isolation = int8(seed % 2)
	var trimmed time.Time
	for step := range 200 {
		partition := random.Int32N(c.topic.Partitions)
		log := b.partition(c.topic, partition)
		switch random.IntN(12) {
		case 0:
			c.offsets[partition] = random.Int64N(log.Offsets().HighWatermark + 2)
		case 1:
			must.Succeed(t, ignore(log.DeleteRecords(t.Context(), -1)))
			trimmed = time.Now()
		case 2:
			acl.denied.Store(random.IntN(4) == 0)
		case 3:
			b.writeElsewhere(c.topic, partition, records(t, "moved"))
			time.Sleep(time.Millisecond)
			log.Confirm(t.Context(), time.Now())
			b.regain(c.topic, partition)
		case 4:
			c.epoch = 0
		case 5:
			time.Sleep(time.Second)
			b.write("t", partition, "later")
		case 6:
		default:
			b.write("t", partition, "a", "b")
		}
		want := b.fetch(c.fullRequest()).Topics[0].Partitions
		rows := c.poll(0)
		hasRecords := slices.ContainsFunc(rows, func(r kmsg.FetchResponseTopicPartition) bool { return len(r.RecordBatches) > 0 })
		for i, got := range c.known {
			startMayLag := hasRecords && time.Since(trimmed) < time.Second
			if got.ErrorCode != want[i].ErrorCode || got.HighWatermark != want[i].HighWatermark ||
				!slices.Equal(got.RecordBatches, want[i].RecordBatches) || got.LogStartOffset != want[i].LogStartOffset && !startMayLag {
				t.Fatalf("step %d: the session has %+v, and a full fetch %+v", step, got, want[i])
			}
		}
	}
}
