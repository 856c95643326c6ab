package mirror

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-broker/ledger"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/mirrorcli"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

const (
	loadPartitions = 3
	recordsPerSend = 4 * loadPartitions
	sendInterval   = 100 * time.Millisecond

	// overwriter is the only producer that repeats a key, and the only one without a producer id.
	overwriter = 0
)

var compacted = []string{"cleanup.policy=compact", "segment.ms=500", "min.cleanable.dirty.ratio=0"}

// load writes to one topic of the source with every codec, and with interleaved transactions. Its
// ledger has the offsets that the source acknowledged, which must hold on the target.
type load struct {
	source    *site
	topic     string
	compacted bool
	ledger    *ledger.Ledger
	running   context.Context
	cancel    context.CancelFunc
	clients   sync.WaitGroup
}

func startLoad(source *site, topic string, settings ...string) *load {
	source.t.Helper()
	source.createTopic(topic, loadPartitions, settings...)
	l := &load{source: source, topic: topic, compacted: slices.Equal(settings, compacted), ledger: ledger.New(topic, source.t.Errorf)}
	l.running, l.cancel = context.WithCancel(source.t.Context())
	source.t.Cleanup(l.stop)
	for id, options := range [][]kgo.Opt{
		overwriter: {kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.DisableIdempotentWrite()},
		{kgo.ProducerBatchCompression(kgo.GzipCompression())},
		{kgo.ProducerBatchCompression(kgo.ZstdCompression())},
		{kgo.ProducerBatchCompression(kgo.SnappyCompression()), kgo.TransactionalID(topic + "-a")},
		{kgo.ProducerBatchCompression(kgo.Lz4Compression()), kgo.TransactionalID(topic + "-b")},
	} {
		producer := source.newClient(append(options, kgo.Dialer(dialUntilUp))...)
		l.clients.Go(func() {
			for n := 0; l.running.Err() == nil; n++ {
				if err := l.send(producer, ledger.Transaction{Producer: id, Number: n}); err != nil {
					if source.t.Context().Err() == nil {
						source.t.Errorf("producer %d of %s: %v", id, topic, err)
					}
					return
				}
			}
		})
	}
	return l
}

// send writes a batch to each partition. A transactional producer aborts every third time.
func (l *load) send(producer *kgo.Client, id ledger.Transaction) error {
	ctx := l.source.t.Context()
	transactional := producer.OptValues(kgo.TransactionalID)[1].(bool)
	if transactional {
		if err := producer.BeginTransaction(); err != nil {
			return err
		}
	}
	stamps, records := make([]ledger.Stamp, recordsPerSend), make([]*kgo.Record, recordsPerSend)
	for i := range records {
		stamps[i] = ledger.Stamp{Producer: id.Producer, Transaction: id.Number, Number: i}
		key := stamps[i].String()
		value := fmt.Append(nil, key, strings.Repeat(" compressible", 5))
		if id.Producer == overwriter {
			key = "overwritten"
		}
		records[i] = &kgo.Record{Topic: l.topic, Partition: int32(i % loadPartitions), Key: []byte(key), Value: value}
	}
	if err := producer.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return err
	}
	time.Sleep(sendInterval) // inside the transaction, so that faults find one open
	if transactional && id.Number%3 == 0 {
		l.ledger.Expect(id, len(records), ledger.Aborted)
		return producer.EndTransaction(ctx, kgo.TryAbort)
	}
	if transactional {
		if err := producer.EndTransaction(ctx, kgo.TryCommit); err != nil {
			return err
		}
	}
	if !l.compacted || id.Producer != overwriter {
		for i, r := range records {
			l.ledger.Acknowledge(r.Partition, r.Offset, stamps[i])
		}
	}
	return nil
}

// dialUntilUp waits for a restarting broker. franz-go gives up on a coordinator after a few refused
// connections, and the outcome of its transaction would be unknown.
func dialUntilUp(ctx context.Context, network, address string) (net.Conn, error) {
	for ; ; time.Sleep(20 * time.Millisecond) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		if err == nil || ctx.Err() != nil {
			return conn, err
		}
	}
}

// tail consumes on the target, where no record and no high watermark may ever be taken back.
func (l *load) tail(target *site) {
	consumer := target.newClient(kgo.ConsumeTopics(l.topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumeStartOffset(kgo.NewOffset().AtStart()), kgo.ConsumeResetOffset(kgo.NoResetOffset()))
	l.clients.Go(func() {
		defer consumer.Close()
		for read := l.ledger.Consumer(); l.running.Err() == nil; {
			consumer.PollFetches(l.running).EachPartition(read)
		}
	})
}

// awaitTransactions waits for further transactions, so many that some commit and some abort.
func (l *load) awaitTransactions() {
	l.source.t.Helper()
	from := l.source.ends(l.topic)[0]
	testwait.Until(l.source.t, mirrorcli.Timeout, l.topic+" has more markers", func() bool {
		return len(slices.DeleteFunc(l.source.batches(l.topic, 0, from), func(b batch.Batch) bool { return !b.Control() })) >= 8
	})
}

func (l *load) stop() {
	l.cancel()
	l.clients.Wait()
}

// check compares the target with the source and with the ledger, after stop.
func (l *load) check(target *site) {
	target.t.Helper()
	target.wantSameBytes(l.source, l.topic, func(b batch.Batch) bool {
		// Each side compacts by itself: overwritten and aborted records go, and markers change.
		return l.compacted && (b.ProducerID() < 0 || b.Transactional())
	})
	l.ledger.Check(target.records(l.topic), ledger.Rules{InTurn: true, Gaps: ledger.AnyPartition, Order: func(producer int) ledger.Order {
		if producer == overwriter {
			return ledger.Retries
		}
		return ledger.Idempotent
	}})
	target.t.Logf("%s: %d acknowledged records, violations: %v", l.topic, l.ledger.Acks(), l.ledger.Violations())
}
