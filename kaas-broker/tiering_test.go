package broker_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/remote/remotetest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	enableTiering = "remote.storage.enable=true local.retention.ms=1"
)

// tiered is a cluster with a remote store.
type tiered struct {
	*fixture
	store *remotetest.Fault
}

func playTiered(t *testing.T, brokers int, play func(c tiered)) {
	t.Helper()
	var store *remotetest.Fault
	playCluster(t, brokers, func(f *fixture) {
		store, f.options.Single = remotetest.NewFault(remote.NewFS(vfs.NewMem(0)), nil), brokers == 1
		f.overrides = []string{"kaas.remote.storage.url=test://store", "remote.log.manager.task.interval.ms=1000", "log.retention.check.interval.ms=1000"}
		f.adjust = func(_ *testcluster.Process, o *broker.Options) {
			o.OpenRemoteStore = func(context.Context, string) (remote.Store, error) { return store, nil }
		}
	}, func(f *fixture) { play(tiered{f, store}) })
}

// declare configures the topic as a KafkaTopic does.
func (c tiered) declare(settings string) error {
	d := assignment.Declaration{Name: "orders", UID: "1", Config: map[string]string{}}
	for setting := range strings.FieldsSeq(settings) {
		key, value, _ := strings.Cut(setting, "=")
		d.Config[key] = value
	}
	_, err := c.activeController().term.Load().Declare(c.t.Context(), "orders", d)
	return err
}

func (c tiered) expectInvalid(settings, text string) {
	c.t.Helper()
	if err := c.declare(settings); !errors.Is(err, declare.ErrInvalidConfig) || !strings.Contains(err.Error(), text) {
		c.t.Errorf("%q: got %v, want %q", settings, err, text)
	}
}

// fill leaves offset 0 of each partition only in the store, and offset 1 only on the volume.
func (c tiered) fill() {
	c.t.Helper()
	c.produce(c.nodes[0])
	must.Succeed(c.t, c.declare(enableTiering))
	time.Sleep(10 * time.Second)
	must.Succeed(c.t, c.declare("remote.storage.enable=true"))
	time.Sleep(time.Second)
	c.produce(c.nodes[0])
	for _, n := range c.nodes {
		for _, led := range n.parts.Partitions.Leading() {
			if tiers := led.Partition.Tiers(); tiers.LocalStart != 1 || tiers.TieredEnd != 1 {
				c.t.Fatalf("partition %d has %+v", led.Index, tiers)
			}
		}
	}
}

// fetch reads partition i from offsets[i]. The duration is in whole tenths of a second.
func (c tiered) fetch(maxWaitMs int32, offsets ...int64) ([]kmsg.FetchResponseTopicPartition, time.Duration) {
	c.t.Helper()
	topic, _ := c.nodes[0].parts.Catalog.Snapshot().ByName("orders")
	request := kmsg.NewPtrFetchRequest()
	request.MaxWaitMillis, request.MinBytes, request.IsolationLevel = maxWaitMs, 1, 1
	request.Topics = []kmsg.FetchRequestTopic{{TopicID: topic.ID}}
	for i, offset := range offsets {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.FetchOffset, p.PartitionMaxBytes = int32(i), offset, 1<<20
		request.Topics[0].Partitions = append(request.Topics[0].Partitions, p)
	}
	began := time.Now()
	response, err := c.ask(c.nodes[0], request)
	must.Succeed(c.t, err)
	return response.(*kmsg.FetchResponse).Topics[0].Partitions, time.Since(began).Truncate(100 * time.Millisecond)
}

func storeDown(context.Context, remotetest.Op) error { return errors.New("the store is down") }

func TestFetchFromTheRemoteStore(t *testing.T) {
	playTiered(t, 1, func(c tiered) {
		c.fill()
		c.store.Set(storeDown)
		if got, took := c.fetch(3000, 0); got[0].ErrorCode != kerr.KafkaStorageError.Code || took != 3*time.Second {
			c.t.Errorf("a failed download must not end the long poll: %+v after %v", got, took)
		}
		time.Sleep(time.Minute)
		if r := c.nodes[0].Report(); !strings.Contains(r.RemoteStorageError, "the store is down") || c.nodes[0].Ready() != nil {
			c.t.Errorf("during an outage: %+v", r)
		}

		c.store.Set(remotetest.Hang)
		if got, took := c.fetch(700, 0, 1); got[0].ErrorCode != 0 || len(got[1].RecordBatches) == 0 || took != 0 {
			c.t.Errorf("local records must not wait: %+v after %v", got, took)
		}
		if got, took := c.fetch(0, 0); got[0].ErrorCode != 0 || got[0].HighWatermark != 2 || took != 500*time.Millisecond {
			c.t.Errorf("want no records after remote.fetch.max.wait.ms: %+v after %v", got, took)
		}

		c.store.Set(nil)
		if got, took := c.fetch(0, 2, 0); len(got[1].RecordBatches) == 0 || took != 0 {
			c.t.Errorf("the download must wake the fetch: %+v after %v", got, took)
		}
		c.expectRecords(c.nodes[0], 2)
	})
}

func TestRemoteSearchDoesNotFailOtherLookups(t *testing.T) {
	playTiered(t, 1, func(c tiered) {
		c.fill()
		c.store.Set(remotetest.Hang)
		request := kmsg.NewPtrListOffsetsRequest()
		request.TimeoutMillis = 1000
		request.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: "orders", Partitions: []kmsg.ListOffsetsRequestTopicPartition{
			{Partition: 0, CurrentLeaderEpoch: -1, Timestamp: 0},
			{Partition: 1, CurrentLeaderEpoch: -1, Timestamp: -1},
			{Partition: 2, CurrentLeaderEpoch: -1, Timestamp: -3},
		}}}
		response, err := c.ask(c.nodes[0], request)
		must.Succeed(c.t, err)
		got := response.(*kmsg.ListOffsetsResponse).Topics[0].Partitions
		if got[0].ErrorCode != kerr.RequestTimedOut.Code || got[1].Offset != 2 || got[2].Offset != 1 {
			c.t.Errorf("got %+v", got)
		}
	})
}

func TestSettingsOfATieredTopicAreChecked(t *testing.T) {
	playTiered(t, 1, func(c tiered) {
		c.fill()
		c.expectInvalid("", "It is invalid to disable remote storage")
		c.expectInvalid(enableTiering+" cleanup.policy=compact", "only supports topics with cleanup.policy=delete")
	})
}

func TestBrokerWithoutTheURLKeepsRemoteRecords(t *testing.T) {
	playTiered(t, 1, func(c tiered) {
		c.fill()
		restart := func(overrides []string) *node {
			c.activeController().process.Terminate()
			time.Sleep(5 * time.Second)
			c.overrides = overrides
			n := c.startAgain(c.nodes[0])
			time.Sleep(5 * time.Second)
			return n
		}
		withURL := c.overrides
		if r := restart(withURL[1:]).Report(); len(r.Problems) != 1 || !strings.Contains(r.Problems[0], "without --remote-storage") {
			c.t.Errorf("problems: %q", r.Problems)
		}
		c.expectInvalid(enableTiering, "without --remote-storage")
		c.expectRecords(restart(withURL), 2)
	})
}
