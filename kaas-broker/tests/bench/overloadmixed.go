package main

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	workFloodMixed  = "flood-mixed"
	mixedPartitions = 600
	// batchOverhead leaves room for the headers of a batch with one record, and not for a second one.
	batchOverhead = 1 << 10
)

// produceTimes are those of a client's Produce requests, without the wait in its buffer.
type produceTimes struct{ samples }

// OnBrokerE2E implements kgo.HookBrokerE2E.
func (p *produceTimes) OnBrokerE2E(_ kgo.BrokerMetadata, key int16, e2e kgo.BrokerE2E) {
	if key == kmsg.Produce.Int16() && e2e.Err() == nil {
		p.note(time.Now().Add(-e2e.DurationE2E()))
	}
}

// floodMixed floods many partitions with small batches. Meanwhile another producer sends one huge
// batch after the other to an idle topic.
func (r *overloadRun) floodMixed(ctx context.Context) error {
	const idleTopic = busyPrefix + "idle"
	err := errors.Join(r.cluster.createTopics(ctx, []string{heavyTopic}, mixedPartitions), r.cluster.createTopics(ctx, []string{idleTopic}, 1))
	if err != nil {
		return err
	}
	huge, err := r.newFeed(idleTopic, firstPartitions(1), hugeBatch)
	if err != nil {
		return err
	}
	var requests produceTimes
	startFlood := func(ctx context.Context) error {
		for range floodProducers {
			f, err := r.newFeed(heavyTopic, firstPartitions(mixedPartitions), defaultBatch,
				kgo.ProducerBatchMaxBytes(defaultBatch+batchOverhead), kgo.WithHooks(&requests))
			if err != nil {
				return err
			}
			f.start(ctx, 2*r.bandwidth/floodProducers)
		}
		return sleep(ctx, r.minute()/3)
	}
	sendHuge := func(ctx context.Context) error {
		began, figures := time.Now(), r.m.Overload
		for time.Since(began) < r.minute() {
			sent := time.Now()
			huge.send(ctx, sent)
			err := huge.producer.Flush(ctx)
			figures.LongestHuge = max(figures.LongestHuge, time.Since(sent).Seconds())
			figures.FloodRequest = percentile(requests.latencies(began, time.Now()), 0.5).Seconds()
			if err != nil {
				return err
			}
		}
		r.sayf("    the flood's median request took %.1f s, and the slowest huge batch %.1f s", figures.FloodRequest, figures.LongestHuge)
		return nil
	}
	return r.observe(ctx, false, startFlood, r.timed(3*r.minute(), sendHuge))
}
