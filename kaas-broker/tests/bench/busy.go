package main

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sys/unix"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/canary"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/oldcluster"
)

// usualSpeed is the bandwidth of the file server, in MB/s.
const usualSpeed = 20

// The background load takes half of the bandwidth, because small and default batches are written twice.
const (
	hugeShare       = 0.03
	largeShare      = 0.10
	defaultShare    = 0.01
	smallShare      = 0.05
	replayShare     = 0.05
	compactionShare = 0.20
)

const (
	busyPrefix   = "busy-"
	stateTopic   = busyPrefix + "state"
	historyTopic = busyPrefix + "history"

	// backgroundPeriod is the time between two compactions of a partition, and that of one replay.
	backgroundPeriod = 30 * time.Second
	// fullTail is the mean tail of a partition that is checkpointed only for its own length.
	fullTail = 7 << 20
	// writeBackTime is how long the filer may keep unsynced writes.
	writeBackTime = 35 * time.Second
)

// busyCluster is an old cluster on a file server with a bandwidth. It has a small producer, a
// transactional one with a consumer group, and with testbed.busy the background load.
type busyCluster struct {
	*testbed
	bandwidth    float64 // bytes a second
	admin        *kadm.Client
	small        *feed
	transactions *canary.Application
	produced     produced
	connected    *connectedClients // nil without them

	feeds   []*feed
	stops   []func()
	running sync.WaitGroup
}

// startBusy starts brokers and clients. An overload limits the bandwidth itself, after its setup.
func (b *testbed) startBusy(ctx context.Context) error {
	o := cmp.Or(b.overload, &overload{})
	b.busy = b.busy || o.busy
	b.clients = &busyCluster{testbed: b, bandwidth: 1e6 * cmp.Or(b.flags.speed, o.speed, usualSpeed)}
	spec := b.flags.oldCluster(b.kind.name, b.flags.clients, busyPartitions)
	spec.Bulk = b.clients.backgroundTopics()
	if o.bulkSeconds > 0 {
		if spec.Scale == 0 {
			return errors.New("this workload needs a -scale above 0")
		}
		spec.Bulk = append(spec.Bulk, oldcluster.Bulk{Topic: bulkTopic, Partitions: 1, Bytes: b.clients.bulkBytes()})
		if err := errors.Join(os.Mkdir(filepath.Join(b.filer.store, "second"), 0o700), os.Mkdir(b.remoteStore(), 0o700)); err != nil {
			return err
		}
	}
	if err := b.startOld(ctx, b.cluster, b.dataDir, spec); err != nil {
		return err
	}
	if err := b.clients.startClients(ctx); err != nil || b.overload != nil {
		return err
	}
	return b.clients.throttle(ctx, true)
}

// remoteStore is a folder that brokers use past the mounts, so it takes none of their bandwidth.
func (b *testbed) remoteStore() string { return filepath.Join(b.filer.store, "remote") }

// sized applies -size to an amount of data.
func (f *flags) sized(bytes float64) int64 { return max(1, int64(bytes*f.size)) }

// backgroundTopics are written before the brokers start, so no mount has them cached.
func (c *busyCluster) backgroundTopics() []oldcluster.Bulk {
	if !c.busy {
		return nil
	}
	each := c.bandwidth * backgroundPeriod.Seconds() / clusterSize
	return []oldcluster.Bulk{
		{Topic: stateTopic, Partitions: clusterSize, Bytes: int64(each * compactionShare)},
		{Topic: historyTopic, Partitions: clusterSize, Bytes: int64(each * replayShare)},
	}
}

// startClients leaves the bandwidth unlimited, so that a workload can add its data quickly.
func (c *busyCluster) startClients(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	c.stops = append(c.stops, cancel)
	client, err := c.newClient()
	if err != nil {
		return err
	}
	c.admin = kadm.NewClient(client)
	if err := c.cluster.createTopics(ctx, []string{busyPrefix + canary.Franz}, clusterSize); err != nil {
		return err
	}
	applications, stop := canary.Start(ctx, canary.Options{
		Bootstrap: strings.Join(c.cluster.addresses(), ","), Libraries: []string{canary.Franz}, Prefix: busyPrefix,
		Workload: canary.Transactions, Partitions: clusterSize, Interval: 500 * time.Millisecond,
	})
	c.transactions, c.stops = applications[0], append(c.stops, stop)
	if c.small, err = c.consumedFeed(ctx, "records", 2*clusterSize, recordSize); err != nil {
		return err
	}
	c.small.start(ctx, 30*recordSize)
	if !c.busy {
		return nil
	}
	return c.startBackground(ctx)
}

func (c *busyCluster) stopClients() {
	if c.filer != nil {
		_ = c.filer.limit(0) // or the brokers would take long to end
	}
	for _, stop := range c.stops {
		stop()
	}
	for _, f := range c.feeds {
		f.stopped.Store(true)
		f.sending.Wait()
	}
	c.running.Wait()
}

func (c *busyCluster) newClient(options ...kgo.Opt) (*kgo.Client, error) {
	// A canceled client does not wait for brokers when it is closed.
	ctx, cancel := context.WithCancel(context.Background())
	c.stops = append(c.stops, cancel)
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(c.cluster.addresses()...), kgo.WithContext(ctx), kgo.DisableClientMetrics(),
		kgo.MetadataMinAge(lookEvery), kgo.RetryBackoffFn(func(int) time.Duration { return lookEvery }))...)
	if err == nil {
		c.stops = append(c.stops, client.Close)
	}
	return client, err
}

// consumedFeed creates a topic, its feed, and a consumer that checks it.
func (c *busyCluster) consumedFeed(ctx context.Context, name string, partitions, size int) (*feed, error) {
	if err := c.cluster.createTopics(ctx, []string{busyPrefix + name}, partitions); err != nil {
		return nil, err
	}
	f, err := c.newFeed(busyPrefix+name, firstPartitions(partitions), size)
	if err != nil {
		return nil, err
	}
	consumer, err := c.newClient(kgo.ConsumeTopics(f.topic))
	if err != nil {
		return nil, err
	}
	f.receipts = &receipts{open: map[receipt]int{}}
	c.running.Go(func() {
		for ctx.Err() == nil {
			consumer.PollFetches(ctx).EachRecord(func(r *kgo.Record) { f.receipts.add(r, -1) })
		}
	})
	return f, nil
}

func (c *busyCluster) startBackground(ctx context.Context) error {
	for _, load := range []struct {
		name             string
		partitions, size int
		each, share      float64
	}{
		{"small", 30 * clusterSize, smallBatch, fillBytes / 30.0, smallShare},
		{"default", 10 * clusterSize, defaultBatch, defaultBatch, defaultShare},
		{"large", 10 * clusterSize, largeBatch, fullTail, largeShare},
		{"huge", clusterSize, hugeBatch, hugeBatch, hugeShare},
	} {
		f, err := c.consumedFeed(ctx, load.name, load.partitions, load.size)
		if err != nil {
			return err
		}
		if err := f.fill(ctx, c.flags.sized(load.each)); err != nil {
			return err
		}
		f.start(ctx, load.share*c.bandwidth)
	}
	if err := c.connectClients(ctx, busyPrefix+"small"); err != nil {
		return err
	}
	if err := c.produceMissingTopics(ctx); err != nil {
		return err
	}
	updates, err := c.newFeed(stateTopic, firstPartitions(clusterSize), recordSize)
	if err != nil {
		return err
	}
	updates.start(ctx, clusterSize*recordSize)
	replaying, err := c.newClient(kgo.ConsumeTopics(historyTopic))
	if err != nil {
		return err
	}
	c.running.Go(func() { c.replay(ctx, replaying) })
	return alterTopic(ctx, c.admin, stateTopic, "cleanup.policy=compact", "min.cleanable.dirty.ratio=0",
		"segment.ms="+strconv.FormatInt(backgroundPeriod.Milliseconds(), 10))
}

// produceMissingTopics is for Apache Kafka and for a new cluster, which start empty.
func (c *busyCluster) produceMissingTopics(ctx context.Context) error {
	topics, err := c.admin.ListTopics(ctx)
	if err != nil || topics.Has(stateTopic) {
		return err
	}
	for _, bulk := range c.backgroundTopics() {
		f, err := c.newFeed(bulk.Topic, firstPartitions(bulk.Partitions), largeBatch)
		if err := cmp.Or(err, c.cluster.createTopics(ctx, []string{bulk.Topic}, bulk.Partitions)); err != nil {
			return err
		}
		if err := f.fill(ctx, bulk.Bytes); err != nil {
			return err
		}
	}
	return nil
}

// replay reads the history again and again, each time from the file server.
func (c *busyCluster) replay(ctx context.Context, consumer *kgo.Client) {
	starts := map[int32]kgo.EpochOffset{}
	for ctx.Err() == nil {
		read := 0
		consumer.PollFetches(ctx).EachPartition(func(p kgo.FetchTopicPartition) {
			for _, r := range p.Records {
				if read += len(r.Value); r.Offset+1 == p.HighWatermark {
					starts[p.Partition] = kgo.EpochOffset{Epoch: -1}
				}
			}
		})
		if len(starts) == clusterSize {
			c.evict(historyTopic)
			consumer.SetOffsets(map[string]map[int32]kgo.EpochOffset{historyTopic: starts})
			starts = map[int32]kgo.EpochOffset{}
		}
		_ = sleep(ctx, time.Duration(float64(read)/(replayShare*c.bandwidth)*float64(time.Second)))
	}
}

// evict drops a topic's segments from the page caches of all mounts.
func (c *busyCluster) evict(topic string) {
	if c.filer == nil {
		return
	}
	segments, _ := filepath.Glob(filepath.Join(c.dataDir, topic, "*", "*", "*.log"))
	for _, mount := range c.filer.mounts {
		for _, segment := range segments {
			if file, err := os.Open(mount + strings.TrimPrefix(segment, c.filer.store)); err == nil {
				_ = errors.Join(unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED), file.Close())
			}
		}
	}
}

// throttle limits the bandwidth. After a fill it first waits for the write-back, which a cluster
// that had got the data at its usual rate would not owe.
func (c *busyCluster) throttle(ctx context.Context, filled bool) error {
	rest := 2 * time.Second
	if (filled || c.busy) && !c.flags.quick {
		rest = writeBackTime
	}
	if err := sleep(ctx, rest); err != nil || c.filer == nil {
		return err
	}
	return errors.Join(c.filer.limit(c.bandwidth), sleep(ctx, 2*filerReportEvery))
}
