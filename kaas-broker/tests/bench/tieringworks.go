package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/s3rig"
	"github.com/kaas-rs/kaas/kaas-s3"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

const (
	storeStreams     = 16
	storeGetBytes    = 4 << 20
	coldPartitions   = 500
	remoteCacheBytes = 128 << 20
	topicUploads     = "uploads"
)

// produceLatency offers the same load to two topics in turn, of which one is tiered, and then to that
// one during an outage. It reports medians, because one stall of the disk sets the p99 of a round.
func (t *tieringRun) produceLatency(ctx context.Context) error {
	const untiered, tiered, rounds = "untiered", "tiered", 3
	for _, topic := range []string{untiered, tiered} {
		if err := errors.Join(t.server.createTopic(ctx, topic, 1), alterTopic(ctx, t.admin, topic, "segment.bytes=4194304")); err != nil {
			return err
		}
	}
	// The first upload shows that the broker owns the store.
	_, err := t.produceP99(ctx, tiered, 0)
	if err := errors.Join(err, t.offload(ctx, tiered), alterTopic(ctx, t.admin, tiered, "local.retention.ms=-2"), t.settle(ctx, 0)); err != nil {
		return err
	}
	samples := map[*float64][]float64{}
	measure := func(topic string, median *float64) {
		p99, failed := t.produceP99(ctx, topic, t.settings.OfferedTime/2)
		samples[median] = append(samples[median], p99)
		all, _ := summarize(samples[median])
		*median, err = all.Median, errors.Join(err, failed)
	}
	for range rounds {
		measure(untiered, &t.report.UntieredP99)
		measure(tiered, &t.report.UploadingP99)
	}
	t.proxy.Set(s3rig.Hang)
	defer t.proxy.Set(s3rig.None)
	for range rounds {
		measure(tiered, &t.report.HangingP99)
	}
	return err
}

// produceP99 is in milliseconds.
func (t *tieringRun) produceP99(ctx context.Context, topic string, lasting time.Duration) (float64, error) {
	records := &slab{topic: topic, values: t.values}
	client, err := newProducer(ctx, producerOptions(t.server.address, false, 0), records)
	if err != nil {
		return 0, err
	}
	defer client.Close()
	load := newLoad(lasting)
	latencies := make([]time.Duration, load.count)
	err = load.offer(ctx, client, func(int) *kgo.Record { return records.next() },
		func(i int, began time.Time) { latencies[i] = time.Since(began) })
	return milliseconds(percentile(latencies[load.warm:], 0.99)), err
}

// bareClient measures what the link and the server allow, without a broker.
func (t *tieringRun) bareClient(ctx context.Context) error {
	store, err := s3.Open(ctx, t.proxy.URL("bare"))
	if err != nil {
		return err
	}
	inParallel := func(stream func(key string) error) (float64, error) {
		began := time.Now()
		var group errgroup.Group
		for i := range storeStreams {
			group.Go(func() error { return stream(strconv.Itoa(i)) })
		}
		err := group.Wait()
		return megabytesPerSecond(t.bytes, time.Since(began)), err
	}
	content := make([]byte, t.bytes/storeStreams)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content) // never fails
	upload := func(key string) error { return store.Put(ctx, key, remote.Bytes(content)) }
	if _, err := inParallel(upload); err != nil { // a cold server would lower the reference
		fmt.Fprintln(t.progress, "bare client, while warming up:", err)
	}
	if t.report.BareUpload, err = inParallel(upload); err != nil {
		return err
	}
	if err := t.settle(ctx, t.bytes); err != nil {
		return err
	}
	t.report.BareRead, err = inParallel(func(key string) (err error) {
		buffer := make([]byte, storeGetBytes)
		for offset := 0; offset < len(content) && err == nil; offset += storeGetBytes {
			err = remote.ReadAt(ctx, store, key, buffer, int64(offset))
		}
		return err
	})
	return err
}

// consumeTopic reads from the start with franz-go's default fetch sizes, and returns the bytes.
func (t *tieringRun) consumeTopic(ctx context.Context, topic string, records int64) (int64, error) {
	consumer, err := kgo.NewClient(kgo.SeedBrokers(t.server.address), kgo.DisableClientMetrics(), kgo.ConsumeTopics(topic))
	if err != nil {
		return 0, err
	}
	defer consumer.Close()
	return consume(ctx, consumer, records)
}

func (t *tieringRun) coldConsumer(ctx context.Context) error {
	const topic = "cold"
	records, err := t.fillTopic(ctx, topic, 1)
	if err := errors.Join(err, t.offload(ctx, topic), t.settle(ctx, t.bytes)); err != nil {
		return err
	}
	began := time.Now()
	bytes, err := t.consumeTopic(ctx, topic, records)
	t.report.ColdRead = megabytesPerSecond(bytes, time.Since(began))
	return err
}

// uploads measures how fast a backlog leaves the volume.
func (t *tieringRun) uploads(ctx context.Context) error {
	if _, err := t.fillTopic(ctx, topicUploads, storeStreams); err != nil {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	var began time.Time
	group.Go(func() error { return t.offload(ctx, topicUploads) })
	group.Go(func() (err error) {
		began, err = t.awaitFirstPass(ctx, topicUploads)
		return err
	})
	err := group.Wait()
	t.report.Upload = megabytesPerSecond(t.bytes, time.Since(began))
	return err
}

// awaitFirstPass returns the last time at which no partition had begun to upload. The broker looks
// for work once a second, and that wait is no part of a rate. A partition notes the use of the store
// in its manifest before it reads any record.
func (t *tieringRun) awaitFirstPass(ctx context.Context, topic string) (time.Time, error) {
	for idle := time.Now(); ; {
		looked := time.Now()
		manifests, _ := filepath.Glob(filepath.Join(t.server.dir, "data", topic, "*", "*", "manifest.*"))
		if len(manifests) == 0 {
			return idle, fmt.Errorf("topic %s has no manifest in %s", topic, t.server.dir)
		}
		for _, name := range manifests {
			if text, _ := os.ReadFile(name); strings.Contains(string(text), `"remote"`) {
				return idle, nil
			}
		}
		idle = looked
		if err := sleep(ctx, 20*time.Millisecond); err != nil {
			return idle, err
		}
	}
}

// firstRecord is the median over partitions that no consumer has read yet.
func (t *tieringRun) firstRecord(context.Context) error {
	return t.server.try(func(w *wire) (err error) {
		var latencies []time.Duration
		for partition := range int32(storeStreams) {
			began := time.Now()
			for bytes := int64(0); bytes == 0; {
				if bytes, _, err = w.fetch(bareFetch(topicUploads, partition, 0, 1<<20)); err != nil {
					return err
				}
			}
			latencies = append(latencies, time.Since(began))
		}
		t.report.FirstRecord, _ = p50AndP99(latencies)
		return nil
	})
}

func (t *tieringRun) manyPartitions(ctx context.Context) error {
	const topic = "many"
	records, err := t.fillTopic(ctx, topic, coldPartitions)
	if err := errors.Join(err, t.offload(ctx, topic)); err != nil {
		return err
	}
	watching, stop := context.WithCancel(ctx)
	var watcher errgroup.Group
	watcher.Go(func() (err error) {
		for err == nil && sleep(watching, 100*time.Millisecond) == nil {
			err = t.noteMemory(ctx)
		}
		return err
	})
	began, before := time.Now(), t.proxy.Downloaded.Load()
	bytes, err := t.consumeTopic(ctx, topic, records)
	t.report.ManyRead = megabytesPerSecond(bytes, time.Since(began))
	t.report.Amplification = float64(t.proxy.Downloaded.Load()-before) / float64(bytes)
	stop()
	return errors.Join(err, watcher.Wait())
}

var cacheGauge = regexp.MustCompile(`(?m)^kaas_storage_remote_cache_size_bytes.* (\S+)$`)

func (t *tieringRun) noteMemory(ctx context.Context) error {
	metrics, err := t.server.metrics(ctx)
	match := cacheGauge.FindSubmatch(metrics)
	if match == nil {
		return errors.Join(err, errors.New("the broker does not report the size of its cache"))
	}
	cache, parseErr := strconv.ParseFloat(string(match[1]), 64)
	resident, err := memoryOf(t.server.number, residentNow)
	t.report.PeakCache, t.report.PeakResident = max(t.report.PeakCache, int64(cache)), max(t.report.PeakResident, resident)
	return errors.Join(parseErr, err)
}
