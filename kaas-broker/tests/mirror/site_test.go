package mirror

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/mirrorcli"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// sourceOptions compact without delay, so that a mirror that falls behind meets gaps.
func sourceOptions() harness.Options {
	options := targetOptions()
	options.Overrides["log.cleaner.backoff.ms"] = "100"
	return options
}

// targetOptions let a broker decode only markers and the keys of compacted topics.
func targetOptions() harness.Options {
	return harness.Options{Overrides: map[string]string{"group.initial.rebalance.delay.ms": "0"}, Decodes: []string{"compaction"}}
}

// site is a client's view of the source or the target cluster.
type site struct {
	t       *testing.T
	address string
	client  *kgo.Client
	admin   *kadm.Client
}

func connect(t *testing.T, address string) *site {
	s := &site{t: t, address: address}
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(1, 12) // the last Fetch with topic names
	s.client = s.newClient(kgo.MaxVersions(versions))
	s.admin = kadm.NewClient(s.client)
	return s
}

func startKaas(t *testing.T, options harness.Options) (*site, *harness.Broker) {
	t.Helper()
	harness.NeedKaas(t)
	broker := harness.Start(t, options)
	return connect(t, broker.Bootstrap()), broker
}

func (s *site) newClient(options ...kgo.Opt) *kgo.Client {
	s.t.Helper()
	client, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(strings.Split(s.address, ",")...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DisableClientMetrics(),
		kgo.RetryBackoffFn(func(int) time.Duration { return 50 * time.Millisecond }), kgo.MetadataMinAge(50 * time.Millisecond),
		kgo.RequestRetries(1 << 20), kgo.UnknownTopicRetries(-1), kgo.AlwaysRetryEOF(), kgo.FetchMaxWait(200 * time.Millisecond),
	}, options...)...)
	must.Succeed(s.t, err)
	s.t.Cleanup(client.Close)
	return client
}

// createTopic takes settings as key=value.
func (s *site) createTopic(topic string, partitions int32, settings ...string) {
	s.t.Helper()
	configs := map[string]*string{}
	for _, setting := range settings {
		key, value, _ := strings.Cut(setting, "=")
		configs[key] = &value
	}
	_, err := s.admin.CreateTopic(s.t.Context(), partitions, 1, configs, topic)
	must.Succeed(s.t, err)
	s.ends(topic) // waits for the leaders
}

// write appends one batch to a partition from a new idempotent producer, and returns its first
// record. Each value is also its key.
func (s *site) write(topic string, partition int32, values ...string) *kgo.Record {
	s.t.Helper()
	producer := s.newClient()
	defer producer.Close()
	return produce(s.t, producer, topic, partition, values...)
}

func produce(t *testing.T, producer *kgo.Client, topic string, partition int32, values ...string) *kgo.Record {
	t.Helper()
	var records []*kgo.Record
	for _, value := range values {
		records = append(records, &kgo.Record{Topic: topic, Partition: partition, Key: []byte(value), Value: []byte(value)})
	}
	must.Succeed(t, producer.ProduceSync(bounded(t), records...).FirstErr())
	return records[0]
}

func atOffset(topic string, offset int64) kadm.Offsets {
	return kadm.Offsets{topic: {0: {Topic: topic, At: offset, LeaderEpoch: -1}}}
}

// deleteRecords moves the log start of partition 0.
func (s *site) deleteRecords(topic string, before int64) {
	s.t.Helper()
	deleted, err := s.admin.DeleteRecords(s.t.Context(), atOffset(topic, before))
	must.Succeed(s.t, errors.Join(err, deleted.Error()))
}

// commit sets a group's offset of partition 0.
func (s *site) commit(group, topic string, offset int64) {
	s.t.Helper()
	harness.Eventually(s.t, mirrorcli.Timeout, func() error { return s.admin.CommitAllOffsets(s.t.Context(), group, atOffset(topic, offset)) })
}

// committed returns a group's offset of partition 0, or 0 if it has none.
func (s *site) committed(group, topic string) (offset int64) {
	s.t.Helper()
	harness.Eventually(s.t, mirrorcli.Timeout, func() error {
		offsets, err := s.admin.FetchOffsets(s.t.Context(), group)
		offset = offsets[topic][0].At
		return errors.Join(err, offsets.Error())
	})
	return offset
}

func (s *site) starts(topic string) []int64 {
	s.t.Helper()
	return s.offsets(s.admin.ListStartOffsets, topic)
}

func (s *site) ends(topic string) []int64 {
	s.t.Helper()
	return s.offsets(s.admin.ListEndOffsets, topic)
}

func (s *site) offsets(list func(context.Context, ...string) (kadm.ListedOffsets, error), topic string) []int64 {
	s.t.Helper()
	var listed kadm.ListedOffsets
	harness.Eventually(s.t, mirrorcli.Timeout, func() (err error) {
		listed, err = list(s.t.Context(), topic)
		if err == nil && len(listed[topic]) == 0 {
			err = fmt.Errorf("%s has no partitions", topic)
		}
		return errors.Join(err, listed.Error())
	})
	offsets := make([]int64, len(listed[topic]))
	listed.Each(func(o kadm.ListedOffset) { offsets[o.Partition] = o.Offset })
	return offsets
}

func (s *site) leader(topic string, partition int32) (node int32) {
	s.t.Helper()
	harness.Eventually(s.t, mirrorcli.Timeout, func() error {
		topics, err := s.admin.ListTopics(s.t.Context(), topic)
		detail, found := topics[topic].Partitions[partition]
		if node = detail.Leader; err == nil && (!found || node < 0) {
			return fmt.Errorf("%s-%d has no leader", topic, partition)
		}
		return err
	})
	return node
}

// catchUp waits until s has all that the source has now.
func (s *site) catchUp(source *site, topics ...string) {
	s.t.Helper()
	for _, topic := range topics {
		want := source.ends(topic)
		harness.Eventually(s.t, mirrorcli.Timeout, func() error {
			got := s.ends(topic)
			for partition, end := range want {
				if partition >= len(got) || got[partition] < end {
					return fmt.Errorf("%s ends at %v, and on the source at %v", topic, got, want)
				}
			}
			return nil
		})
	}
}

func bounded(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), mirrorcli.Timeout)
	t.Cleanup(cancel)
	return ctx
}
