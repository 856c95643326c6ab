package exactlyonce

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/ledger"
)

const (
	partitions      = 3
	keysPerProducer = 4
)

// keyOf orders records: those of one key are copied in the order in which they were sent.
func keyOf(s ledger.Stamp) string { return fmt.Sprintf("%d/%d", s.Producer, s.Number%keysPerProducer) }

// recordOf makes the record of a transaction that has this number. Its key decides its partition.
func recordOf(t ledger.Transaction, number int) *kgo.Record {
	s := ledger.Stamp{Producer: t.Producer, Transaction: t.Number, Number: number}
	return &kgo.Record{Partition: int32((t.Producer + number%keysPerProducer) % partitions), Key: []byte(keyOf(s)), Value: []byte(s.String())}
}

// producer runs transactions under one transactional id, in one process after the other.
type producer struct {
	run    *run
	number int
	random *rand.Rand
	kafka  *kgo.Client
	inside atomic.Pointer[client]
	opened int // processes so far
}

func (p *producer) transactionalID() string { return fmt.Sprintf("producer-%d", p.number) }

func (p *producer) open() {
	inside := newUnlucky(p.run, p.random.Uint64())
	p.opened++
	kafka, err := kgo.NewClient(inside.options(speaking(usesV2(p.number, p.opened), kgo.DefaultProduceTopic(input), kgo.TransactionalID(p.transactionalID()))...)...)
	if err != nil {
		p.run.t.Error(err)
		return
	}
	p.kafka = kafka
	p.inside.Store(inside)
}

// leave forgets the client as if its process had crashed.
func (p *producer) leave() {
	inside, kafka := p.inside.Load(), p.kafka
	p.kafka = nil
	inside.crash()
	p.run.background.Go(kafka.Close)
}

// produce runs so many transactions.
func (p *producer) produce(transactions int) {
	for n := range transactions {
		if p.run.t.Failed() {
			break
		}
		if p.kafka == nil {
			p.open()
		}
		t := ledger.Transaction{Producer: p.number, Number: n}
		records := 1 + p.random.IntN(6)
		p.run.ledger.Expect(t, records, ledger.Open)
		isV2 := p.inside.Load().watchProtocol()
		if err := p.transact(t, records, isV2); err != nil {
			p.run.failed("producer", p.number, err)
			p.leave()
		}
		p.run.v2.Store(t, isV2())
		time.Sleep(time.Duration(p.random.IntN(p.run.pace)) * time.Millisecond)
	}
	if p.kafka != nil {
		p.leave()
	}
}

func (p *producer) transact(t ledger.Transaction, records int, isV2 func() bool) error {
	ctx, cancel := context.WithTimeout(p.inside.Load().alive, waitTimeout)
	defer cancel()
	if err := p.inside.Load().bounded(p.kafka.BeginTransaction); err != nil {
		return fmt.Errorf("begin: %w", err)
	}
	failure := p.send(ctx, t, records)
	switch {
	case failure != nil:
		return failure
	case p.random.IntN(12) == 0:
		return errLeft
	case p.random.IntN(12) == 0:
		p.haunt(t, records)
		return nil
	}
	id, epoch, err := p.kafka.ProducerID(ctx)
	if err != nil {
		return fmt.Errorf("producer id: %w", err)
	}
	abort := p.random.IntN(5) == 0
	if err := p.end(ctx, t, records, abort); err != nil {
		return err
	}
	// Until a commit's marker has arrived, a late batch still joins the transaction, as in Kafka.
	if abort && isV2() {
		p.straggle(t, records, id, epoch)
	}
	return nil
}

func (p *producer) end(ctx context.Context, t ledger.Transaction, records int, abort bool) error {
	if abort {
		if err := p.kafka.EndTransaction(ctx, kgo.TryAbort); err != nil {
			return fmt.Errorf("abort: %w", err)
		}
		p.run.ledger.Expect(t, records, ledger.Aborted)
		return nil
	}
	p.run.ledger.Expect(t, records, ledger.InDoubt)
	if err := p.kafka.EndTransaction(ctx, kgo.TryCommit); err != nil {
		return fmt.Errorf("commit: %w", err)
	}
	p.run.ledger.Expect(t, records, ledger.Committed)
	return nil
}

// send sends the records of a transaction and waits for their answers.
//
// franz-go 1.22.3 never resends a batch whose request fails while the partition's next batch waits
// for an AddPartitionsToTxn that also fails: undoStagedBatches overwrites the rewind. A producer of
// the first protocol therefore adds its partitions, with one record each, before it pipelines.
func (p *producer) send(ctx context.Context, t ledger.Transaction, records int) error {
	adding := 0
	if !usesV2(p.number, p.opened) {
		adding = min(records, partitions)
	}
	if err := p.sendRange(ctx, t, 0, adding); err != nil {
		return err
	}
	return p.sendRange(ctx, t, adding, records)
}

func (p *producer) sendRange(ctx context.Context, t ledger.Transaction, from, to int) error {
	failed := make(chan error, to-from)
	for i := from; i < to; i++ {
		p.kafka.Produce(ctx, recordOf(t, i), func(_ *kgo.Record, err error) { failed <- err })
		if p.random.IntN(3) == 0 {
			time.Sleep(time.Duration(p.random.IntN(p.run.pace)) * time.Millisecond)
		}
	}
	for range to - from {
		select {
		case err := <-failed:
			if err != nil {
				return fmt.Errorf("produce: %w", err)
			}
		case <-ctx.Done():
			return fmt.Errorf("produce: %w", context.Cause(ctx)) // records that may be on their way do not end with it
		}
	}
	return nil
}

// haunt goes on with a new process while the old one lives. What that does once the new one is
// registered must have no effect.
func (p *producer) haunt(t ledger.Transaction, records int) {
	zombie, inside := p.kafka, p.inside.Load()
	p.open()
	ctx, cancel := context.WithTimeout(p.inside.Load().alive, waitTimeout)
	defer cancel()
	if _, _, err := p.kafka.ProducerID(ctx); err != nil {
		inside.crash()
		p.run.background.Go(zombie.Close)
		return
	}
	delay := time.Duration(p.random.IntN(2000)) * time.Millisecond
	p.run.background.Go(func() {
		time.Sleep(delay)
		ctx, cancel := context.WithTimeout(inside.alive, waitTimeout)
		defer cancel()
		zombie.Produce(ctx, recordOf(t, records), nil)
		if err := zombie.EndTransaction(ctx, kgo.TryCommit); err == nil {
			p.run.t.Errorf("%vtransaction %v: a producer has committed whose successor was registered", p.run.name, t)
		}
		inside.crash()
		zombie.Close()
	})
}
