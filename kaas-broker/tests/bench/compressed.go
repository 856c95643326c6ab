package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	nameCompressed   = "compressed JSON events"
	topicEvents      = "events"
	eventSize        = 200
	eventConnections = 2
	// eventCycleBytes of different events keep the processor from learning a decoder's branches.
	eventCycleBytes = 4 << 20
)

// eventLoad is a codec, and the size of a batch before compression.
type eventLoad struct {
	name, size string
	codec      kgo.CompressionCodec
	batchBytes int
}

func eventLoads() (loads []eventLoad) {
	for _, load := range []eventLoad{
		{name: "gzip", codec: kgo.GzipCompression()},
		{name: "snappy", codec: kgo.SnappyCompression()},
		{name: "lz4", codec: kgo.Lz4Compression()},
		{name: "zstd", codec: kgo.ZstdCompression()},
	} {
		loads = append(loads, eventLoad{load.name, "16 KiB", load.codec, wideBatchBytes}, eventLoad{load.name, "1 MB", load.codec, batchBytes})
	}
	return loads
}

func (e eventLoad) title() string { return e.name + ", " + e.size }

// metrics are per byte of events before compression.
func (e eventLoad) metrics() (rate, cpu metric) {
	prefix := metric(strings.ToLower(strings.ReplaceAll("events "+e.name+" "+e.size, " ", "_")))
	return prefix + "_mb_per_s", prefix + "_broker_cpu_s_per_gb"
}

func eventRows() (rows []row) {
	for _, load := range eventLoads() {
		rate, cpu := load.metrics()
		aim := timesKafka(cpu, "≤ Kafka's page cache", func(factor float64) bool { return factor <= 1 })
		rows = append(rows, row{rate, "JSON events, " + load.title(), "MB/s", "", nil}, row{cpu, "the same, broker's CPU per GB", "s", "", aim})
	}
	return rows
}

func eventBytes(s settings) int64 { return s.OneBytes / 4 }

// eventMemory is for the files of the warm-up and of the measurement. Events shrink to a third or less.
func eventMemory(s settings) int64 { return int64(len(eventLoads())) * eventBytes(s) / 2 }

// runCompressed sends prepared requests, because compressing them would take the broker's cores.
func runCompressed(ctx context.Context, l *benchRun) (err error) {
	s, err := l.freshWith(ctx, topicEvents)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.kill(ctx)) }()
	if err := s.createTopic(ctx, topicEvents, eight); err != nil {
		return err
	}
	for _, load := range eventLoads() { // so that the JVM has compiled every path
		send, _, err := load.prepare(s, eventBytes(l.settings)/2)
		if err == nil {
			_, err = send()
		}
		if err != nil {
			return fmt.Errorf("warm up with %s: %w", load.title(), err)
		}
	}
	for _, load := range eventLoads() {
		rate, cpu := load.metrics()
		send, sent, err := load.prepare(s, eventBytes(l.settings))
		if err == nil {
			err = l.measureSent(ctx, s, sent, rate, cpu, send)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", load.title(), err)
		}
	}
	return nil
}

// prepare returns a function that sends about so many bytes of events, and how many exactly.
func (e eventLoad) prepare(s *server, wanted int64) (send func() (time.Duration, error), sent int64, err error) {
	requests, size, err := e.requests()
	if err != nil {
		return nil, 0, err
	}
	count := wanted / size / eventConnections
	return func() (time.Duration, error) {
		failures, began := make([]error, eventConnections), time.Now()
		var connections sync.WaitGroup
		for i := range eventConnections {
			connections.Go(func() { failures[i] = repeat(s.address, int(count), requests...) })
		}
		connections.Wait()
		return time.Since(began), errors.Join(failures...)
	}, count * size * eventConnections, nil
}

// requests have a batch for each of eight partitions. size is that of one request's events.
func (e eventLoad) requests() (requests [][]byte, size int64, err error) {
	compressor, err := kgo.DefaultCompressor(e.codec)
	if err != nil {
		return nil, 0, err
	}
	const recordOverhead = 11
	random, count := rand.New(rand.NewPCG(1, 1)), e.batchBytes/(eventSize+recordOverhead)
	for range max(eventCycleBytes/e.batchBytes/eight, 1) {
		partitions := make([]kmsg.ProduceRequestTopicPartition, eight)
		for p := range partitions {
			var records []byte
			for delta := range count {
				records = appendRecord(records, delta, newEvent(random))
			}
			compressed, codec := compressor.Compress(new(bytes.Buffer), records)
			partitions[p] = kmsg.ProduceRequestTopicPartition{Partition: int32(p), Records: sealedBatch(compressed, count, int16(codec))}
		}
		requests = append(requests, preparedRequest(topicEvents, partitions...))
	}
	return requests, int64(eight * count * eventSize), nil
}

// newEvent has eventSize bytes.
func newEvent(random *rand.Rand) []byte {
	pick := func(words ...string) string { return words[random.IntN(len(words))] }
	event := fmt.Appendf(nil, `{"id":"%016x","time":%d,"user":"user-%06d","type":%q,"path":"/products/%05d","amount":%d,"country":%q,"agent":"%s`,
		random.Uint64(), 1_800_000_000_000+random.Int64N(1e6), random.IntN(1e6), pick("view", "click", "add_to_cart", "purchase"),
		random.IntN(1e5), random.IntN(1e4), pick("DE", "US", "FR", "BR", "JP", "IN"),
		pick("Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0", "Mozilla/5.0 (iPhone; CPU iPhone OS 18_5 like Mac OS X) Mobile/15E148"))
	return append(event[:eventSize-2], `"}`...)
}
