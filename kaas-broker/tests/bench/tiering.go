package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/s3rig"
)

// The link to the store resembles Amazon S3 within a region.
const (
	storeLatency = 30 * time.Millisecond
	storeRate    = 80_000_000
)

// tieringRun is one broker whose store is SeaweedFS behind that link.
type tieringRun struct {
	*benchmark
	server *server
	admin  *kadm.Client
	proxy  *s3rig.Proxy
	bytes  int64 // of each bulk workload
	report tieringReport
}

func runTiering(ctx context.Context, f *flags, r *benchmark, stdout io.Writer) (err error) {
	t := &tieringRun{benchmark: r, bytes: 512 << 20}
	if f.quick {
		t.bytes = 64 << 20
	} else if r.ballast, err = newBallast(); err != nil {
		return err
	}
	defer func() { _ = r.ballast.release() }()
	t.report = tieringReport{Command: f.command(), Machine: describeMachine(ctx, r.dir), Bytes: t.bytes}
	store, err := s3rig.Start(f.root, "seaweedfs")
	if err != nil {
		return err
	}
	defer store.Close()
	t.proxy = store.Proxy(s3rig.Link{Latency: storeLatency, BytesPerSecond: storeRate})
	defer t.proxy.Close()
	t.server, err = newServer(kaasLauncher{binary: f.binary, health: true, overrides: []string{
		"kaas.remote.storage.url=" + t.proxy.URL("broker"), fmt.Sprint("kaas.remote.cache.bytes=", remoteCacheBytes),
		"remote.log.manager.task.interval.ms=100", "log.retention.check.interval.ms=1000",
	}}, r.dir)
	if err != nil {
		return err
	}
	if err := errors.Join(t.measure(ctx, f.quick), t.server.kill(ctx)); err != nil {
		return err
	}
	fmt.Fprintln(stdout, t.report.table())
	if f.out == "" {
		return nil
	}
	return writeReport(f.out, "tiering", t.report, t.report.table())
}

func (t *tieringRun) measure(ctx context.Context, quick bool) (err error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	if err := t.server.start(ctx); err != nil {
		return err
	}
	if t.admin, err = kadm.NewOptClient(kgo.SeedBrokers(t.server.address), kgo.DisableClientMetrics()); err != nil {
		return err
	}
	defer t.admin.Close()
	for _, work := range []struct {
		name string
		run  func(context.Context) error
	}{
		{"produce latency", t.produceLatency}, // first, while the disk is quiet
		{"bare client", t.bareClient},
		{"cold consumer", t.coldConsumer},
		{"uploads", t.uploads},
		{"first record", t.firstRecord},
		{"many partitions", t.manyPartitions},
		{"takeover", func(ctx context.Context) error { return t.takeover(ctx, quick) }},
	} {
		began := time.Now()
		if err := errors.Join(t.ballast.leave(2*t.bytes), work.run(ctx)); err != nil {
			return fmt.Errorf("%s: %w", work.name, err)
		}
		fmt.Fprintf(t.progress, "%s: %.0f s\n", work.name, time.Since(began).Seconds())
	}
	return nil
}

// fillTopic creates a topic without tiering, spreads t.bytes over it, and returns the number of records.
func (t *tieringRun) fillTopic(ctx context.Context, topic string, partitions int) (int64, error) {
	if err := t.server.createTopic(ctx, topic, partitions); err != nil {
		return 0, err
	}
	client, err := kgo.NewClient(producerOptions(t.server.address, false, bulkLinger)...)
	if err != nil {
		return 0, err
	}
	defer client.Close()
	each := int(t.bytes/recordSize) / partitions
	for partition := range int32(partitions) {
		if err := fill(ctx, client, &slab{topic: topic, partition: partition, values: t.values}, each); err != nil {
			return 0, err
		}
	}
	return int64(each * partitions), nil
}

// offload enables tiering, and returns when the topic's records are only in the store.
func (t *tieringRun) offload(ctx context.Context, topic string) error {
	ends, err := t.admin.ListEndOffsets(ctx, topic)
	if err := errors.Join(err, ends.Error(), alterTopic(ctx, t.admin, topic, "remote.storage.enable=true", "local.retention.ms=1")); err != nil {
		return err
	}
	for {
		starts, err := t.admin.ListLocalLogStartOffsets(ctx, topic)
		if err := errors.Join(err, starts.Error()); err != nil {
			return err
		}
		if !slices.ContainsFunc(starts.Offsets().Sorted(), func(o kadm.Offset) bool { return o.At < ends[topic][o.Partition].Offset }) {
			return nil
		}
		if err := sleep(ctx, 50*time.Millisecond); err != nil {
			return err
		}
	}
}
