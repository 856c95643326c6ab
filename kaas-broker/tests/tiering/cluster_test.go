package tiering

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/s3rig"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

const (
	topic      = "orders"
	partitions = 3
	// timeout allows for two restarted controllers in a row, each of which pauses uploads for 90 s.
	timeout = 5 * time.Minute
)

// bound is an offset that ListOffsets reports.
type bound string

const (
	logStart   bound = "log start"
	localStart bound = "local log start"
	lastTiered bound = "last tiered offset"
	lastStable bound = "last stable offset"
	logEnd     bound = "log end"
)

type offsets [partitions]int64

// cluster has one tiered topic, whose records leave the volume as soon as they can.
type cluster struct {
	*harness.Cluster
	t       *testing.T
	options harness.Options
	admin   *kadm.Client
	proxy   *s3rig.Proxy
	store   remote.Store // bypasses the proxy
}

func startCluster(t *testing.T, brokers int, flags ...string) *cluster {
	prefix := rand.Text()
	// With some latency, faults find requests in flight.
	c := &cluster{t: t, store: openStore(t, prefix), proxy: server(t).Proxy(s3rig.Link{Latency: 10 * time.Millisecond})}
	t.Cleanup(c.proxy.Close)
	c.options = harness.Options{
		Flags:     append(flags, "--remote-storage", c.proxy.URL(prefix)),
		Overrides: map[string]string{"remote.log.manager.task.interval.ms": "200", "log.retention.check.interval.ms": "200"},
	}
	c = c.startOn(t.TempDir(), brokers)
	c.createTopic(topic)
	return c
}

// startOn starts another cluster with the same settings and store.
func (c *cluster) startOn(dir string, brokers int) *cluster {
	other := *c
	other.options.Dir = dir
	other.Cluster = harness.StartCluster(c.t, brokers, other.options)
	other.admin = kadm.NewClient(other.newClient())
	c.t.Cleanup(other.admin.Close)
	return &other
}

func (c *cluster) newClient(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(strings.Split(c.Bootstrap(), ",")...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DisableClientMetrics(),
		kgo.RetryBackoffFn(func(int) time.Duration { return 50 * time.Millisecond }), kgo.MetadataMinAge(50 * time.Millisecond),
		kgo.RequestRetries(1 << 20), kgo.UnknownTopicRetries(-1), kgo.AlwaysRetryEOF(), kgo.FetchMaxWait(200 * time.Millisecond),
	}, options...)...)
	must.Succeed(c.t, err)
	return client
}

func (c *cluster) createTopic(name string) {
	c.t.Helper()
	_, err := c.admin.CreateTopic(c.t.Context(), partitions, 1, map[string]*string{
		"remote.storage.enable": new("true"), "segment.bytes": new("16384"), "local.retention.ms": new("500"),
	}, name)
	must.Succeed(c.t, err)
}

func (c *cluster) leader(partition int32) *harness.Broker {
	c.t.Helper()
	c.Settle(c.t)
	var node int32
	harness.Eventually(c.t, timeout, func() error {
		metadata, err := c.admin.Metadata(c.t.Context(), topic)
		if node = metadata.Topics[topic].Partitions[partition].Leader; node <= 0 {
			return errors.Join(err, errors.New("no leader"))
		}
		return err
	})
	return c.Brokers[node-1]
}

func (c *cluster) offsets(which bound) (found offsets) {
	c.t.Helper()
	list := map[bound]func(context.Context, ...string) (kadm.ListedOffsets, error){
		logEnd: c.admin.ListEndOffsets, logStart: c.admin.ListStartOffsets, lastStable: c.admin.ListCommittedOffsets,
		localStart: c.admin.ListLocalLogStartOffsets, lastTiered: c.admin.ListLatestRemoteOffsets,
	}[which]
	harness.Eventually(c.t, timeout, func() error {
		listed, err := list(c.t.Context(), topic)
		if err = errors.Join(err, listed.Error()); err != nil || len(listed[topic]) != partitions {
			return errors.Join(err, errors.New("partitions are missing"))
		}
		listed.Each(func(o kadm.ListedOffset) { found[o.Partition] = o.Offset })
		return nil
	})
	return found
}

// await waits until that kind of offset is at least want in each partition.
func (c *cluster) await(which bound, want offsets) {
	c.t.Helper()
	harness.Eventually(c.t, timeout, func() error {
		for partition, got := range c.offsets(which) {
			if got < want[partition] {
				return fmt.Errorf("the %s of partition %d is %d, want %d", which, partition, got, want[partition])
			}
		}
		return nil
	})
}

// awaitOffload waits until all current records are only in the store.
func (c *cluster) awaitOffload() {
	c.t.Helper()
	c.await(localStart, c.offsets(logEnd))
}

// segments lists the topic's objects by partition.
func (c *cluster) segments() (found [partitions][]logtool.RemoteKey) {
	c.t.Helper()
	for object, err := range remote.All(c.t.Context(), c.store, "", "") {
		must.Succeed(c.t, err)
		if elements := strings.Split(object.Key, "/"); elements[1] == topic {
			partition, err := strconv.Atoi(elements[3])
			key, valid := logtool.ParseRemoteKey(elements[4])
			if err != nil || !valid {
				c.t.Fatalf("unexpected object %s", object.Key)
			}
			found[partition] = append(found[partition], key)
		}
	}
	return found
}
