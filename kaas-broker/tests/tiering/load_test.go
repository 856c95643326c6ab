package tiering

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/ledger"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

const transactionRecords = 2 * partitions

// logs are the committed records of each partition.
type logs [partitions][]*kgo.Record

// load runs interleaved transactions, and aborts a third of them.
type load struct {
	*cluster
	delay   time.Duration // in each transaction of the fastest producer
	ledger  *ledger.Ledger
	running context.Context
	cancel  context.CancelFunc
	clients sync.WaitGroup
}

func (c *cluster) startLoad() *load { return c.startPacedLoad(40 * time.Millisecond) }

// startPacedLoad produces about nine records in each interval.
func (c *cluster) startPacedLoad(delay time.Duration) *load {
	l := &load{cluster: c, delay: delay, ledger: ledger.New(topic, c.t.Errorf)}
	l.running, l.cancel = context.WithCancel(c.t.Context())
	c.t.Cleanup(l.clients.Wait)
	for id := range 3 {
		l.clients.Go(func() { l.produce(id) })
	}
	l.awaitCommits()
	return l
}

// produce stops only after a transaction has ended, so that none stays open.
func (l *load) produce(id int) {
	options := []kgo.Opt{kgo.TransactionalID(fmt.Sprint("producer-", id)), kgo.ProducerBatchCompression(kgo.NoCompression())}
	producer := l.newClient(options...)
	defer func() { producer.Close() }()
	for n := 0; l.t.Context().Err() == nil; n++ {
		if err := l.transact(producer, ledger.Transaction{Producer: id, Number: n}); err != nil {
			l.t.Logf("producer %d restarts: %v", id, err)
			producer.Close()
			producer = l.newClient(options...)
		} else if l.running.Err() != nil {
			return
		}
	}
}

func (l *load) transact(producer *kgo.Client, id ledger.Transaction) error {
	ctx := l.t.Context()
	defer context.AfterFunc(ctx, producer.Close)() // records in flight ignore their context
	l.ledger.Expect(id, transactionRecords, ledger.Open)
	if err := producer.BeginTransaction(); err != nil {
		return err
	}
	stamp := func(i int) ledger.Stamp {
		return ledger.Stamp{Producer: id.Producer, Transaction: id.Number, Number: i}
	}
	records := make([]*kgo.Record, transactionRecords)
	for i := range records {
		records[i] = &kgo.Record{Topic: topic, Partition: int32(i % partitions), Value: fmt.Appendf(nil, "%-500s", stamp(i))}
	}
	if err := producer.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return err
	}
	time.Sleep(time.Duration(1+2*id.Producer) * l.delay) // so that transactions span segments
	if id.Number%3 == 1 {
		l.ledger.Expect(id, transactionRecords, ledger.Aborted)
		return producer.EndTransaction(ctx, kgo.TryAbort)
	}
	l.ledger.Expect(id, transactionRecords, ledger.InDoubt)
	if err := producer.EndTransaction(ctx, kgo.TryCommit); err != nil {
		return err
	}
	l.ledger.Expect(id, transactionRecords, ledger.Committed)
	for i, r := range records {
		l.ledger.Acknowledge(r.Partition, r.Offset, stamp(i))
	}
	return nil
}

func (l *load) awaitCommits() {
	l.t.Helper()
	want := l.ledger.Acks() + 10*transactionRecords
	harness.Eventually(l.t, timeout, func() error {
		if got := l.ledger.Acks(); got < want {
			return fmt.Errorf("%d of %d records are committed", got, want)
		}
		return nil
	})
}

// stop returns when the last markers are written, so the logs grow no further.
func (l *load) stop() {
	l.t.Helper()
	l.cancel()
	l.clients.Wait()
	l.await(lastStable, l.offsets(logEnd))
}

// finish stops the load, and compares what the store alone holds with what was acknowledged to
// producers.
func (l *load) finish() logs {
	l.t.Helper()
	l.stop()
	l.awaitOffload()
	all := l.startReader(offsets{}).wait()
	l.ledger.Check(all[:], ledger.Rules{InTurn: true, Gaps: ledger.AnyPartition})
	l.t.Logf("transactions: %v", l.ledger)
	return all
}

// reader consumes a range of offsets in the background. It never resets its position.
type reader struct {
	*cluster
	from, to offsets
	done     sync.WaitGroup
	got      logs
	err      error
}

// startReader reads up to the current end of the log.
func (c *cluster) startReader(from offsets) *reader {
	r := &reader{cluster: c, from: from, to: c.offsets(logEnd)}
	r.done.Go(func() { r.err = r.consume() })
	c.t.Cleanup(r.done.Wait)
	return r
}

func (r *reader) consume() error {
	start := map[int32]kgo.Offset{}
	for partition, offset := range r.from {
		start[int32(partition)] = kgo.NewOffset().At(offset)
	}
	consumer := r.newClient(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: start}),
		kgo.ConsumeResetOffset(kgo.NoResetOffset()), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())
	defer consumer.Close()
	deadline := time.Now().Add(2 * timeout)
	for next := r.from; next != r.to; {
		ctx, cancel := context.WithDeadline(r.t.Context(), deadline)
		fetches := consumer.PollFetches(ctx)
		cancel()
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("consume at %v of %v: %w", next, r.to, err)
		}
		for record := range fetches.RecordsAll() {
			p := record.Partition
			if next[p] < r.to[p] { // a long log may take any time, but must not stall
				deadline = time.Now().Add(2 * timeout)
			}
			if next[p] = min(record.Offset+1, r.to[p]); record.Offset < r.to[p] && !record.Attrs.IsControl() {
				r.got[p] = append(r.got[p], record)
			}
		}
	}
	return nil
}

func (r *reader) wait() logs {
	r.t.Helper()
	r.done.Wait()
	must.Succeed(r.t, r.err)
	return r.got
}

// expect compares what was read with that range of the whole logs.
func (r *reader) expect(all logs) {
	r.t.Helper()
	for p, got := range r.wait() {
		want := slices.DeleteFunc(slices.Clone(all[p]), func(record *kgo.Record) bool { return record.Offset < r.from[p] || record.Offset >= r.to[p] })
		if !slices.EqualFunc(got, want, func(a, b *kgo.Record) bool { return a.Offset == b.Offset && bytes.Equal(a.Value, b.Value) }) {
			r.t.Errorf("partition %d, offsets %d to %d: the %d records read differ from the log's %d", p, r.from[p], r.to[p], len(got), len(want))
		}
	}
}
