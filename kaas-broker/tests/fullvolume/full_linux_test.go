package fullvolume

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	reserveKey, reserve = "kaas.storage.reserve.bytes", "4194304"
	delayKey            = "group.initial.rebalance.delay.ms"
)

func options(v volume) harness.Options {
	return harness.Options{Dir: v.data(), Overrides: map[string]string{reserveKey: reserve, delayKey: "0"}}
}

// The tails together are larger than the free space.
func TestKillWithLongTails(t *testing.T) {
	t.Parallel()
	v := newVolume(t, "tmpfs", 200*mib)
	b := harness.Start(t, options(v))
	c := newClient(t, b.Bootstrap())
	c.create("orders", 24)
	must.Succeed(t, c.write("orders", 20, 256<<10))
	b.Kill(t)
	b.Resume(t)
	c.expectRecords("orders")
	must.Succeed(t, c.write("orders", 1, 100))
}

func TestFailoverOnAnAlmostFullVolume(t *testing.T) {
	t.Parallel()
	v := newVolume(t, "tmpfs", 160*mib)
	v.fillTo(t, 40)
	cluster := harness.StartCluster(t, 3, options(v))
	c := newClient(t, cluster.Bootstrap())
	c.create("orders", 24)
	for free, total := v.usage(t); free > total*12/100; free, _ = v.usage(t) {
		must.Succeed(t, c.write("orders", 1, 128<<10))
	}
	killed := cluster.Controller(t)
	before := c.leaders("orders")
	killed.Kill(t)
	cluster.Settle(t)
	c.expectRecords("orders")
	for partition, now := range c.leaders("orders") {
		if was := before[partition]; cluster.Brokers[was.Leader-1] != killed && (now.Leader != was.Leader || now.LeaderEpoch != was.LeaderEpoch) {
			t.Errorf("partition %d of broker %d has stopped at epoch %d", partition, was.Leader, was.LeaderEpoch)
		}
	}

	c.writeUntilFull("orders")
	for _, b := range cluster.Brokers {
		if b != killed {
			b.Kill(t)
		}
	}
	cluster.Resume(t)
	cluster.Settle(t)
	c.expectWayOut("orders")
}

func (c *client) leaders(topic string) (partitions []kmsg.MetadataResponseTopicPartition) {
	c.t.Helper()
	must.Succeed(c.t, c.with(func(ctx context.Context, raw *kgo.Client) error {
		response, err := (&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &topic}}}).RequestWith(ctx, raw)
		if err == nil {
			partitions = response.Topics[0].Partitions
		}
		return err
	}))
	return partitions
}

func TestLoadUntilFull(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"tmpfs", "ext4"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			b := harness.Start(t, options(newVolume(t, kind, 96*mib)))
			c := newClient(t, b.Bootstrap())
			c.create("orders", 24)
			c.writeUntilFull("orders")
			c.expectRecords("orders")
			c.expectGroup("orders")
			b.Kill(t)
			b.Resume(t)
			c.expectWayOut("orders")
		})
	}
}

func TestRetentionOnAFullVolume(t *testing.T) {
	t.Parallel()
	o := options(newVolume(t, "ext4", 64*mib))
	o.Overrides["log.retention.check.interval.ms"] = "100"
	c := newClient(t, harness.Start(t, o).Bootstrap())
	c.create("orders", 4, "segment.bytes=1048576")
	c.writeUntilFull("orders")
	c.admin("topics", "alter", "orders", "--config", "retention.ms=1").Run(t)
	must.Succeed(t, c.write("orders", 1, 100))
}

// behindQuota is a file system whose limit statfs does not show.
type behindQuota struct{ vfs.FS }

func (behindQuota) Usage() (vfs.Usage, error) { return vfs.Usage{Total: 1 << 40, Free: 1 << 39}, nil }

func TestQuota(t *testing.T) {
	t.Parallel()
	v, address := newVolume(t, "ext4", 64*mib), harness.FreeAddress(t)
	start := func() (stop func()) {
		settings, err := config.Load(config.Input{Args: []string{
			"--data-dir", v.data(), "--listeners", "PLAINTEXT://" + address, "--health-addr", "off", "--override", delayKey + "=0",
		}})
		must.Succeed(t, err)
		ctx, cancel := context.WithCancel(t.Context())
		b, err := broker.Open(ctx, broker.Options{Config: settings, WrapFS: func(fs vfs.FS) vfs.FS { return behindQuota{fs} }})
		must.Succeed(t, err)
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			_ = b.Run(ctx) // a handover may fail on a full volume
		}()
		stop = func() { cancel(); <-ended }
		t.Cleanup(stop)
		return stop
	}
	stop := start()
	c := newClient(t, address)
	c.create("orders", 24)
	c.writeUntilFull("orders")
	c.expectRecords("orders")
	c.expectGroup("orders")
	stop()
	start()
	c.expectWayOut("orders")
}

func TestBelowMinimumFreeSpace(t *testing.T) {
	t.Parallel()
	v := newVolume(t, "tmpfs", 64*mib)
	o := options(v)
	o.Overrides["kaas.storage.min.free.bytes"] = fmt.Sprint(32 * mib)
	c := newClient(t, harness.Start(t, o).Bootstrap())
	c.create("orders", 2)
	c.create("payments", 1)
	must.Succeed(t, c.write("orders", 1, 100))
	must.Succeed(t, c.with(func(ctx context.Context, raw *kgo.Client) error {
		err := errors.Join(raw.BeginTransaction(), raw.ProduceSync(ctx, &kgo.Record{Topic: "payments"}).FirstErr())
		v.fillTo(t, 75)
		c.writeUntilFull("orders")
		c.expectStatus(1, "is full")
		return errors.Join(err, raw.EndTransaction(ctx, kgo.TryCommit))
	}, kgo.TransactionalID("payer")))
	must.Succeed(t, c.with(func(ctx context.Context, raw *kgo.Client) error { return raw.PollFetches(ctx).Err() },
		kgo.ConsumeTopics("payments"), kgo.FetchIsolationLevel(kgo.ReadCommitted())))
	c.expectGroup("orders")
}
