package main

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Producers of records with keys spread them over all partitions, in small batches.
const (
	nameWide       = "small batches to 1,000 partitions"
	wideProducers  = 4
	wideBatchBytes = 16 << 10 // the Java client's batch.size
	// The largest request by default.
	franzRequestBytes = 100 << 20
	javaRequestBytes  = 1 << 20
)

func wideBytes(s settings) int64 { return s.OneBytes / 2 }

func wideMemory(s settings) int64 { return withHeadroom(3*wideBytes(s)) + littleMemory }

// runWide measures small batches to many partitions: in requests that have a batch for each
// partition, and in requests of the Java client's size.
func runWide(ctx context.Context, l *benchRun) (err error) {
	s, err := l.freshWith(ctx, "wide")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.kill(ctx)) }()
	warm := wideBulk(l.settings.WarmBytes, javaRequestBytes)
	if err := s.createTopic(ctx, warm.topic, thousand); err != nil {
		return err
	}
	if _, err := warm.produce(ctx, s.address, l.values); err != nil {
		return err
	}
	bytes := wideBytes(l.settings)
	if err := l.measureBulk(ctx, s, wideBulk(bytes, javaRequestBytes), wideJavaRate, wideJavaCPU); err != nil {
		return err
	}
	if err := l.measureBulk(ctx, s, wideBulk(bytes, franzRequestBytes), wideRate, wideCPU); err != nil {
		return err
	}
	s.notePeak()
	l.note(widePeak, float64(s.peak)/1e6)
	return nil
}

func wideBulk(bytes int64, requestBytes int32) bulk {
	return bulk{topic: "wide", producers: wideProducers, bytes: bytes, idempotent: true, spread: thousand, options: []kgo.Opt{
		kgo.ProducerBatchMaxBytes(wideBatchBytes), kgo.BrokerMaxWriteBytes(requestBytes),
		kgo.MaxBufferedRecords(32 << 20 / recordSize), // the Java client's buffer.memory
	}}
}

// measureBulk notes the throughput of producers, and the broker's CPU time for each GB.
func (l *benchRun) measureBulk(ctx context.Context, s *server, b bulk, rate, cpu metric) error {
	return l.measureSent(ctx, s, b.bytes, rate, cpu, func() (time.Duration, error) { return b.produce(ctx, s.address, l.values) })
}

// measureSent is measureBulk for any function that sends so many bytes, and returns how long it took.
func (l *benchRun) measureSent(ctx context.Context, s *server, bytes int64, rate, cpu metric, send func() (time.Duration, error)) error {
	return l.profiled(ctx, s, string(rate), func() error {
		before, err := cpuTime(s.number)
		if err != nil {
			return err
		}
		took, err := send()
		if err != nil {
			return err
		}
		after, err := cpuTime(s.number)
		if err != nil {
			return err
		}
		l.note(rate, megabytesPerSecond(bytes, took))
		l.note(cpu, perGigabyte(after-before, bytes))
		return nil
	})
}
