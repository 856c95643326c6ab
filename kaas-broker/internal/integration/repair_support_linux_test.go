package integration_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/repair"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-coordinator"
)

// site is a directory with a cluster's three volumes: data, which has the cluster directory, a and b.
type site string

func (s site) path(volume string) string { return filepath.Join(string(s), volume) }

func (s site) options(t *testing.T) broker.Options {
	t.Helper()
	return broker.Options{MayCreateCluster: newCluster, Config: load(t, "--health-addr", "off", "--node-id", "1", "--peer-listener", "127.0.0.1:0",
		"--data-dir", s.path("data"), "--log-dirs", "a="+s.path("a")+",b="+s.path("b"), "--override", "kaas.storage.reserve.bytes=0")}
}

// restore makes a site whose volumes are copies from these sites.
func restore(t *testing.T, data, a, b site) site {
	t.Helper()
	to := site(t.TempDir())
	for volume, from := range map[string]site{"data": data, "a": a, "b": b} {
		if err := os.CopyFS(to.path(volume), os.DirFS(from.path(volume))); err != nil {
			t.Fatal(err)
		}
	}
	return to
}

// repairIn runs in a bubble, where the wait for running brokers takes no time.
func repairIn(t *testing.T, o broker.Options) (report []string, err error) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		err = testcluster.Repair(t.Context(), o, "", repair.Choices{}, func(line string) { report = append(report, line) })
	})
	return report, err
}

// running is a broker on a site, with what its clients do.
type running struct {
	*testing.T

	broker *broker.Broker
	admin  *kgo.Client
	stop   func() error
}

func runOn(t *testing.T, o broker.Options) *running {
	t.Helper()
	r := &running{T: t, broker: open(t, o)}
	r.stop = serve(t, r.broker)
	r.admin = r.client(kgo.MaxVersions(kversion.V4_0_0())) // commits still name their topics
	r.until("the broker is ready", func() bool { return r.broker.Ready() == nil && r.volumesAreOpen() })
	return r
}

// volumesAreOpen asks DescribeLogDirs, because /healthz omits a volume that is still opening.
func (r *running) volumesAreOpen() bool {
	response, err := kmsg.NewPtrDescribeLogDirsRequest().RequestWith(r.Context(), r.admin)
	return err == nil && !slices.ContainsFunc(response.Dirs, func(d kmsg.DescribeLogDirsResponseDir) bool { return d.ErrorCode != 0 })
}

func (r *running) until(what string, holds func() bool) {
	r.Helper()
	testwait.Until(r, waitTimeout, what, holds)
}

func (r *running) client(options ...kgo.Opt) *kgo.Client {
	return newClient(r.T, r.broker, append(options, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MetadataMinAge(10*time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return 20 * time.Millisecond }), kgo.FetchMaxWait(100*time.Millisecond))...)
}

func (r *running) create(topic, volume string) {
	r.Helper()
	r.until("the topic "+topic+" is created", func() bool {
		return r.broker.CreateTopic(within(r.T), topic, 1, map[string]string{"kaas.volumes": volume}) == nil
	})
}

// write writes with a new idempotent producer.
func (r *running) write(topic string, partition int32, value string) {
	r.Helper()
	producer := r.client()
	defer producer.Close()
	must.Succeed(r.T, producer.ProduceSync(within(r.T), &kgo.Record{Topic: topic, Partition: partition, Value: []byte(value)}).FirstErr())
}

// begin writes in a transaction, and leaves it open.
func (r *running) begin(id, topic, value string) (end func(kgo.TransactionEndTry)) {
	r.Helper()
	producer := r.client(kgo.TransactionalID(id), kgo.TransactionTimeout(15*time.Minute))
	must.Succeed(r.T, producer.BeginTransaction())
	must.Succeed(r.T, producer.ProduceSync(within(r.T), &kgo.Record{Topic: topic, Value: []byte(value)}).FirstErr())
	return func(how kgo.TransactionEndTry) { must.Succeed(r.T, producer.EndTransaction(within(r.T), how)) }
}

// read appends a last record, and returns the committed records before it.
func (r *running) read(topic string, partition int32) (values []string) {
	r.Helper()
	const last = "the end"
	r.write(topic, partition, last)
	consumer := r.client(kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {partition: kgo.NewOffset().AtStart()}}))
	defer consumer.Close()
	for ctx := within(r.T); ctx.Err() == nil; {
		for _, record := range consumer.PollFetches(ctx).Records() {
			if string(record.Value) == last {
				return values
			}
			values = append(values, string(record.Value))
		}
	}
	r.Fatalf("%s-%d ends after %q, without the record that was just acknowledged", topic, partition, values)
	return nil
}

func (r *running) commit(topic string, offset int64) {
	r.Helper()
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group, request.Topics = "readers", []kmsg.OffsetCommitRequestTopic{
		{Topic: topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset, LeaderEpoch: -1}}},
	}
	r.until("the offset is committed", func() bool {
		response, err := request.RequestWith(within(r.T), r.admin)
		return err == nil && response.Topics[0].Partitions[0].ErrorCode == 0
	})
}

func (r *running) committed(topic string) (offset int64) {
	r.Helper()
	request := kmsg.NewPtrOffsetFetchRequest()
	request.Group, request.Topics = "readers", []kmsg.OffsetFetchRequestTopic{{Topic: topic, Partitions: []int32{0}}}
	r.until("the offset is fetched", func() bool {
		response, err := request.RequestWith(within(r.T), r.admin)
		if err != nil || response.ErrorCode != 0 {
			return false
		}
		offset = response.Topics[0].Partitions[0].Offset
		return true
	})
	return offset
}

// partitions is 0 for a topic that does not exist.
func (r *running) partitions(topic string) int {
	r.Helper()
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
	response, err := request.RequestWith(within(r.T), r.admin)
	must.Succeed(r.T, err)
	return len(response.Topics[0].Partitions)
}

func (r *running) grow(topic string, count int32) {
	r.Helper()
	request := kmsg.NewPtrCreatePartitionsRequest()
	request.TimeoutMillis, request.Topics = 60_000, []kmsg.CreatePartitionsRequestTopic{{Topic: topic, Count: count}}
	response, err := request.RequestWith(within(r.T), r.admin)
	must.Succeed(r.T, err)
	must.Succeed(r.T, kerr.ErrorForCode(response.Topics[0].ErrorCode))
}

func (r *running) delete(topic string) {
	r.Helper()
	request := kmsg.NewPtrDeleteTopicsRequest()
	request.TimeoutMillis, request.TopicNames, request.Topics = 60_000, []string{topic}, []kmsg.DeleteTopicsRequestTopic{{Topic: &topic}}
	response, err := request.RequestWith(within(r.T), r.admin)
	must.Succeed(r.T, err)
	must.Succeed(r.T, kerr.ErrorForCode(response.Topics[0].ErrorCode))
}

func (r *running) move(topic, to string) {
	r.Helper()
	request := kmsg.NewPtrAlterReplicaLogDirsRequest()
	request.Dirs = []kmsg.AlterReplicaLogDirsRequestDir{{Dir: to, Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: topic, Partitions: []int32{0}}}}}
	response, err := request.RequestWith(within(r.T), r.admin)
	must.Succeed(r.T, err)
	must.Succeed(r.T, kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode))
}

func (r *running) awaitRemoval(path string) {
	r.Helper()
	r.until(path+" is removed", func() bool { _, err := os.Stat(path); return errors.Is(err, os.ErrNotExist) })
}

// undelivered loses the markers of one transactional id.
type undelivered struct {
	coordinator.Delivery

	id string
}

func (u undelivered) Deliver(ctx context.Context, m coordinator.Marker, to []coordinator.TransactionPartition) []error {
	if m.TransactionalID == u.id {
		return nil // the coordinator tries again
	}
	return u.Delivery.Deliver(ctx, m, to)
}

// stable reports whether the last stable offset of a topic's first partition is above 0.
func (r *running) stable(topic string) bool {
	request, partition := kmsg.NewPtrListOffsetsRequest(), kmsg.NewListOffsetsRequestTopicPartition()
	partition.Timestamp = -1
	request.IsolationLevel, request.Topics = 1, []kmsg.ListOffsetsRequestTopic{{Topic: topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{partition}}}
	response, err := request.RequestWith(within(r.T), r.admin)
	return err == nil && len(response.Topics) > 0 && response.Topics[0].Partitions[0].Offset > 0
}
