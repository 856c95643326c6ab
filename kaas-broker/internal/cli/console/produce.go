package console

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// ErrInterrupted means that the context has ended before the input did, or before a topic could be
// used.
var ErrInterrupted = errors.New("interrupted")

// Production is what to write, and where.
type Production struct {
	Cluster

	Topic string
	// Partition gets all records. With AllPartitions, Partitioner chooses.
	Partition   int32
	Partitioner kgo.Partitioner
	// Input has the records. An error ends the production.
	Input Input
	// JSON reads each line as JSON.Print writes it. Of the fields below, only Headers applies.
	JSON bool
	// KeySeparator is what stands in each line between key and value. Empty: records have Key.
	KeySeparator string
	// Key is that of each record; nil: none.
	Key []byte
	// Tombstones makes all values null. Without Key and KeySeparator, each line is a key.
	Tombstones bool
	// EmptyAsNull makes the empty values null.
	EmptyAsNull bool
	// Headers are those of each record.
	Headers []kgo.RecordHeader
}

// Produce writes each line as a record, once and in order, and returns how many are acknowledged by
// all replicas (acks=all). When ctx ends, it writes what has been read so far and returns
// ErrInterrupted.
func Produce(ctx context.Context, p *Production) (acknowledged int, err error) {
	p.chooseServer(ctx)
	partitions, err := p.awaitTopic(ctx)
	if err != nil {
		return 0, err
	}
	var s sender
	options := []kgo.Opt{
		kgo.DefaultProduceTopic(p.Topic), kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.ProducerBatchMaxBytes(maxFrameBytes), kgo.BrokerMaxWriteBytes(maxFrameBytes), // the topic decides
		kgo.MaxBufferedRecords(maxWindowBytes / recordOverhead), kgo.WithLogger(&s.retries), kgo.RecordPartitioner(p.Partitioner),
	}
	if p.Partition != AllPartitions {
		options = append(options, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	}
	c, err := p.connect(ctx, p.Topic, p.Partition, options...)
	if err != nil {
		return 0, err
	}
	defer c.Close()
	s.connection = c
	s.losses = newLosses(ctx, c.admin(), p, partitions)
	err = s.run(ctx, p)
	s.losses.warn(s.notice)
	if errors.Is(err, errSilent) {
		if s.largest > defaultRequestBytes-safeBatchBytes { // a broker closes the connection
			err = fmt.Errorf("%w: a record has %d bytes, which may exceed their socket.request.max.bytes", err, s.largest)
		}
		err = c.explain(ctx, err)
	} else if errors.Is(err, kerr.PolicyViolation) {
		err = c.explainPolicy(ctx, p.Topic, err)
	}
	return int(s.acknowledged.Load()), err
}

// awaitTopic has its own client. The producer's requests would queue behind the probes of a frozen
// broker, for 10 s each. It returns the number of partitions that records can go to.
func (p *Production) awaitTopic(ctx context.Context) (partitions int, _ error) {
	scout, err := p.connect(ctx, p.Topic, p.Partition)
	if err != nil {
		return 0, err
	}
	defer scout.Close()
	scout.needsTopic = p.Partition > 0
	err = scout.await(ctx, true)
	return len(scout.metadata.Partitions), err
}

// explain checks a failing topic again, to find the cause of an error.
func (c *connection) explain(ctx context.Context, err error) error {
	if obstacle := c.look(context.WithoutCancel(ctx), false); obstacle != nil {
		return obstacle
	}
	return err
}

// explainPolicy names the mirror that makes a topic read-only. The client drops the broker's message.
func (c *connection) explainPolicy(ctx context.Context, topic string, err error) error {
	mirrors, unknown := c.admin().Mirrors(ctx, "")
	if unknown != nil {
		return fmt.Errorf("%w (a mirrored topic is read-only until kaas mirror promote)", err)
	}
	for i := range mirrors {
		for _, t := range mirrors[i].Topics {
			if t.Name == topic && t.State != adminapi.StateBlocked && t.State != adminapi.StatePromoted {
				return fmt.Errorf("topic %[1]s follows mirror %[2]s and is read-only (POLICY_VIOLATION): "+
					"write to the source, or run kaas mirror promote %[2]s %[1]s", topic, mirrors[i].Name)
			}
		}
	}
	return err
}

// sender writes records and counts their acknowledgements.
type sender struct {
	*connection

	acknowledged atomic.Int64
	window       *window
	lines        int // read so far
	largest      int // of the records, in bytes
	retries      retryLog
	losses       *losses
	noticing     sync.Mutex
}

// notice may be called by the sending and the watching goroutine.
func (s *sender) notice(text string) {
	s.noticing.Lock()
	defer s.noticing.Unlock()
	s.cluster.Notice(text)
}

func (s *sender) run(ctx context.Context, p *Production) error {
	sending, fail := context.WithCancelCause(context.WithoutCancel(ctx))
	var watching sync.WaitGroup
	defer watching.Wait()
	defer fail(nil)
	watching.Go(func() { s.watch(sending, fail) })

	interrupted := s.sendAll(ctx, sending, fail, p)
	if err := s.Flush(sending); err != nil {
		if !errors.Is(context.Cause(sending), errSilent) {
			// Batches of other partitions may be in flight, and belong into the count.
			draining, cancel := context.WithTimeout(context.WithoutCancel(ctx), answerTime)
			defer cancel()
			_ = s.Flush(draining)
		}
		return context.Cause(sending)
	}
	if err := context.Cause(sending); err != nil {
		return err
	}
	return interrupted
}

// sendAll hands all lines to the client, until one of the contexts ends.
func (s *sender) sendAll(ctx, sending context.Context, fail context.CancelCauseFunc, p *Production) error {
	s.window = newWindow(ctx, s.admin(), p)
	input := startReading(sending, p.Input, s.window.maxInput)
	var pieces []piece
	for last := false; !last; {
		select {
		case <-ctx.Done():
			return ErrInterrupted
		case <-sending.Done():
			return nil
		case <-input.ready:
		}
		pieces, last = input.take(pieces)
		for _, next := range pieces {
			if ctx.Err() != nil {
				return ErrInterrupted
			}
			if err := s.send(sending, fail, p, next); err != nil || sending.Err() != nil {
				return err
			}
		}
	}
	return nil
}

// send hands the record of a line to the client. Its error is about the input. A failure to write ends
// the context instead.
func (s *sender) send(sending context.Context, fail context.CancelCauseFunc, p *Production, next piece) error {
	if next.err != nil {
		return fmt.Errorf("read the input: %w", next.err)
	}
	if next.warning != "" {
		s.notice("warning: " + next.warning)
		return nil
	}
	s.lines++
	record, err := p.record(s.lines, next.text)
	if err != nil || record == nil {
		return err
	}
	if p.JSON && s.window.compacted && record.Key == nil {
		return fmt.Errorf("line %d: it has no key, which a compacted topic requires", s.lines)
	}
	s.largest = max(s.largest, len(record.Key)+len(record.Value))
	if s.window.add(record) {
		_ = s.Flush(sending) // It fails only if the context has ended.
	}
	if sending.Err() == nil {
		s.Produce(sending, record, s.answered(p, s.lines, intent{record.Partition, record.Timestamp}, fail))
	}
	return nil
}

func (s *sender) answered(p *Production, number int, wanted intent, fail context.CancelCauseFunc) func(*kgo.Record, error) {
	return func(record *kgo.Record, err error) {
		if err != nil && p.JSON {
			fail(refusedLine(number, err))
			return
		}
		if errors.Is(err, kerr.InvalidRecord) && record.Key == nil { // the client drops the broker's message
			err = fmt.Errorf("%w (it has no key, which a compacted topic requires: add --key)", err)
		}
		if errors.Is(err, kerr.MessageTooLarge) {
			err = fmt.Errorf("%w; raise the topic's max.message.bytes", err)
		}
		if err != nil {
			fail(fmt.Errorf("record %d: %w", number, err))
			return
		}
		s.acknowledged.Add(1)
		s.losses.count(record, wanted)
	}
}
