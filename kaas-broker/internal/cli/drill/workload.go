package drill

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/ledger"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// transactionalProducers is more than one, so that several coordinators take part.
	transactionalProducers = 2
	transactionRecords     = 3
	// abortEvery says which transactions are aborted on purpose.
	abortEvery = 5
	// transactionTimeout is longer than a failover.
	transactionTimeout = 15 * time.Second
	// errorBackoff is the wait of a client after a failure.
	errorBackoff = 100 * time.Millisecond
)

// workload is the clients of one topic. Its group has the topic's name.
type workload struct {
	topic string
	// volume is empty if the cluster places the partitions.
	volume     string
	partitions int32
	connect    func(...kgo.Opt) (*kgo.Client, error)
	history    *history
	progress   *progress
	// producers counts the producer numbers of stamps that are in use.
	producers atomic.Int64
	// interval is the pause of each client between two operations.
	interval time.Duration
	// observe gets the latency of each record that is acknowledged or consumed.
	observe func(w *workload, op operation, latency time.Duration)
}

func (w *workload) newProducer() int { return int(w.producers.Add(1)) }

func (w *workload) record(partition int32, s ledger.Stamp) *kgo.Record {
	return &kgo.Record{Topic: w.topic, Partition: partition, Value: valueOf(s)}
}

// start runs the clients in a wait group until ctx ends.
func (w *workload) start(ctx context.Context, clients *sync.WaitGroup) error {
	// With longer timeouts, the pause after a freeze would measure this client and not the cluster.
	producer, err := w.connect(kgo.ProduceRequestTimeout(time.Second), kgo.RequestTimeoutOverhead(time.Second))
	if err != nil {
		return err
	}
	clients.Go(func() {
		<-ctx.Done()
		producer.Close() // only this ends the wait for an idempotent batch
	})
	for partition := range w.partitions {
		w.progress.note(stream{opProduce, partition}, nil)
		w.progress.note(stream{opConsume, partition}, nil)
		clients.Go(func() { w.produce(ctx, producer, partition) })
	}
	for index := range int32(transactionalProducers) {
		w.progress.note(stream{opTransaction, index}, nil)
		clients.Go(func() { w.transact(ctx, index) })
	}
	w.progress.note(stream{operation: opCommit}, nil)
	m, err := w.join()
	if err != nil {
		return err
	}
	clients.Go(func() { m.run(ctx) })
	return nil
}

// produce writes to one partition as an idempotent producer that follows the leader.
func (w *workload) produce(ctx context.Context, client *kgo.Client, partition int32) {
	stamp := ledger.Stamp{Producer: w.newProducer()}
	waiting := time.Now()
	for ; ctx.Err() == nil; stamp.Number++ {
		r, err := client.ProduceSync(ctx, w.record(partition, stamp)).First()
		w.progress.note(stream{opProduce, partition}, err)
		if err != nil {
			// The record may still arrive, after later ones.
			stamp.Producer = w.newProducer()
			_ = retry.Sleep(ctx, errorBackoff)
			continue
		}
		w.history.acknowledge(written{partition, r.Offset, stamp})
		w.progress.waited(time.Since(waiting))
		w.observe(w, opProduce, time.Since(waiting))
		_ = retry.Sleep(ctx, w.interval)
		waiting = time.Now()
	}
}

// transact runs transactions across brokers. After an error it continues with a new client, which
// fences the old one and ends its transaction.
func (w *workload) transact(ctx context.Context, index int32) {
	id := ledger.Transaction{Producer: w.newProducer()}
	for ctx.Err() == nil {
		client, err := w.connect(kgo.TransactionalID(fmt.Sprintf("%s-%d", w.topic, index)), kgo.TransactionTimeout(transactionTimeout))
		for err == nil && ctx.Err() == nil {
			id.Number++
			err = w.transaction(ctx, client, id)
			w.progress.note(stream{opTransaction, index}, err)
			_ = retry.Sleep(ctx, w.interval)
		}
		if client != nil {
			client.Close()
		}
		_ = retry.Sleep(ctx, errorBackoff)
	}
}

// transaction outlasts ctx, so that an interrupted drill leaves no transaction open.
func (w *workload) transaction(ctx context.Context, client *kgo.Client, id ledger.Transaction) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), transactionTimeout)
	defer cancel()
	defer context.AfterFunc(ctx, client.Close)()
	if err := client.BeginTransaction(); err != nil {
		return err
	}
	e := event{transaction: id, outcome: ledger.Aborted}
	defer func() { w.history.add(e) }()
	records := make([]*kgo.Record, transactionRecords)
	stamps := make([]ledger.Stamp, transactionRecords)
	for i := range records {
		stamps[i] = ledger.Stamp{Producer: id.Producer, Transaction: id.Number, Number: i}
		records[i] = w.record(int32((id.Number+i)%int(w.partitions)), stamps[i])
	}
	if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return err
	}
	for i, r := range records {
		e.written = append(e.written, written{r.Partition, r.Offset, stamps[i]})
	}
	if id.Number%abortEvery == 0 {
		return client.EndTransaction(ctx, kgo.TryAbort)
	}
	e.outcome = ledger.InDoubt
	if err := client.EndTransaction(ctx, kgo.TryCommit); err != nil {
		return err
	}
	e.outcome = ledger.Committed
	return nil
}
