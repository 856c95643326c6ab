package console

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// ErrInterrupted means that the context has ended before the input did, or before a topic could be
// used.
var ErrInterrupted = errors.New("interrupted")

// errSilent means that records wait for their acknowledgement longer than Cluster.Patience.
var errSilent = errors.New("the brokers acknowledge nothing")

// maxBufferedBytes is the default of buffer.memory in Java's producer.
const maxBufferedBytes = 32 << 20

// Production is what to write, and where.
type Production struct {
	Cluster

	Topic string
	// Lines are the records. An error ends the production.
	Lines iter.Seq2[[]byte, error]
	// KeySeparator is what stands in each line between key and value. Empty: records have no keys.
	KeySeparator string
	// Headers are those of each record.
	Headers []kgo.RecordHeader
}

// Produce writes each line as a record, once and in order, and returns how many are acknowledged by
// all replicas (acks=all). When ctx ends, it writes what has been read so far and returns
// ErrInterrupted.
func Produce(ctx context.Context, p *Production) (acknowledged int, err error) {
	c, err := p.connect(ctx, kgo.DefaultProduceTopic(p.Topic), kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.MaxBufferedBytes(maxBufferedBytes))
	if err != nil {
		return 0, err
	}
	defer c.Close()
	if _, err := c.await(ctx, p.Topic, true); err != nil {
		return 0, err
	}
	s := sender{connection: c}
	err = s.run(ctx, p)
	if errors.Is(err, errSilent) {
		err = c.explain(ctx, p.Topic, err)
	}
	return int(s.acknowledged.Load()), err
}

// explain looks once more at a topic that does not work any more.
func (c *connection) explain(ctx context.Context, topic string, err error) error {
	if _, obstacle := c.look(context.WithoutCancel(ctx), topic, false); obstacle != nil {
		return obstacle
	}
	return err
}

// sender writes records and counts their acknowledgements.
type sender struct {
	*connection

	acknowledged atomic.Int64
}

func (s *sender) run(ctx context.Context, p *Production) error {
	sending, fail := context.WithCancelCause(context.WithoutCancel(ctx))
	var watching sync.WaitGroup
	defer watching.Wait()
	defer fail(nil)
	watching.Go(func() { s.watch(sending, fail) })

	interrupted := s.sendAll(ctx, sending, fail, p)
	if err := s.Flush(sending); err != nil {
		return context.Cause(sending)
	}
	if err := context.Cause(sending); err != nil {
		return err
	}
	return interrupted
}

// sendAll hands all lines to the client, until one of the contexts ends.
func (s *sender) sendAll(ctx, sending context.Context, fail context.CancelCauseFunc, p *Production) error {
	number, lines := 0, read(sending, p.Lines)
	for {
		select {
		case <-ctx.Done():
			return ErrInterrupted
		case <-sending.Done():
			return nil
		case l, more := <-lines:
			if !more {
				return nil
			}
			if l.err != nil {
				return fmt.Errorf("read the input: %w", l.err)
			}
			number++
			record, err := p.record(number, l.text)
			if err != nil {
				return err
			}
			s.Produce(sending, record, s.answered(number, fail))
		}
	}
}

func (s *sender) answered(number int, fail context.CancelCauseFunc) func(*kgo.Record, error) {
	return func(_ *kgo.Record, err error) {
		if err != nil {
			fail(fmt.Errorf("record %d: %w", number, err))
			return
		}
		s.acknowledged.Add(1)
	}
}

// watch fails when records wait for Cluster.Patience without any of them being acknowledged. The
// client itself never gives up a record that a broker may have written.
func (s *sender) watch(ctx context.Context, fail context.CancelCauseFunc) {
	const parts = 4
	tick := time.NewTicker(max(s.cluster.Patience/parts, 1))
	defer tick.Stop()
	silent, before := 0, int64(0)
	for silent < parts {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		silent++
		if now := s.acknowledged.Load(); now != before || s.BufferedProduceRecords() == 0 {
			silent, before = 0, now
		}
	}
	fail(fmt.Errorf("%w for %v", errSilent, s.cluster.Patience))
}

type line struct {
	text []byte
	err  error
}

// read hands lines over until ctx ends. Nobody waits for its goroutine, because a read from a
// terminal cannot be interrupted: it may go on until the process ends.
func read(ctx context.Context, lines iter.Seq2[[]byte, error]) <-chan line {
	out := make(chan line, 64)
	go func() {
		defer close(out)
		for text, err := range lines {
			select {
			case out <- line{text, err}:
			case <-ctx.Done():
				return
			}
		}
	}()
	return out
}
