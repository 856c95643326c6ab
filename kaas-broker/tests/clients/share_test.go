package clients

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/mirrorcli"
)

// Java, franz-go and librdkafka share a topic while brokers are killed and restarted. Each client
// continues, no record is skipped, and none returns once the group has finished it.
//
//testtier:race
func TestShareGroupOutlivesBrokers(t *testing.T) {
	t.Parallel()
	const partitions = 4
	cluster := harness.StartCluster(t, 3, harness.Options{Overrides: map[string]string{
		"group.share.heartbeat.interval.ms": "500", "group.share.min.heartbeat.interval.ms": "500", "group.share.delivery.count.limit": "10",
		"group.share.record.lock.duration.ms": "5000", "group.share.min.record.lock.duration.ms": "5000",
	}})
	createTopic(t, cluster.Bootstrap(), "jobs", partitions)
	q := newWorkQueue(t, cluster.Bootstrap(), "workers", "jobs")
	var workers []*shareWorker
	for _, client := range shareClients {
		workers = append(workers, q.start(client))
	}
	stopProducer := q.produce(partitions)
	q.awaitCommits(workers)
	victims := []*harness.Broker{cluster.Controller(t)}
	if testtier.Soaking() {
		victims = slices.Repeat(cluster.Brokers, harness.Rounds(1, 10))
	}
	for _, victim := range victims {
		victim.Kill(t)
		cluster.Settle(t)
		q.awaitCommits(workers)
		cluster.Resume(t)
	}
	cluster.Restart(t)
	q.awaitCommits(workers)
	produced := stopProducer()
	accepted := q.drain(partitions, workers...)
	t.Logf("%d records were processed %d times", len(produced), len(accepted))
	compare(t, slices.Compact(accepted), sortedRecords(produced))

	for _, broker := range cluster.Brokers {
		broker.Kill(t)
	}
	cluster.Resume(t)
	stopProducer = q.produce(partitions)
	last := q.start("franz-go")
	q.awaitCommits([]*shareWorker{last})
	produced = stopProducer()
	compare(t, slices.Compact(q.drain(partitions, last)), sortedRecords(produced))
}

// produce writes distinct records until stop is called, which returns them.
func (q *workQueue) produce(partitions int) (stop func() []record) {
	client := newFranz(q.t, q.address, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MetadataMinAge(200*time.Millisecond),
		kgo.AlwaysRetryEOF(), kgo.UnknownTopicRetries(-1))
	ctx, cancel := context.WithCancel(q.t.Context())
	key := time.Now().Format(time.RFC3339Nano)
	var produced []record
	var result kgo.FirstErrPromise
	var running sync.WaitGroup
	running.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			r := record{key, strconv.Itoa(i)}
			produced = append(produced, r)
			client.Produce(q.t.Context(), &kgo.Record{Topic: q.topic, Partition: int32(i % partitions), Key: []byte(r.Key), Value: []byte(r.Value)}, result.Promise())
			time.Sleep(10 * time.Millisecond)
		}
	})
	q.t.Cleanup(running.Wait)
	return func() []record {
		cancel()
		running.Wait()
		if err := result.Err(); err != nil {
			q.t.Fatalf("produce: %v", err)
		}
		return produced
	}
}

// awaitCommits waits until the brokers have confirmed further acknowledgements of each worker.
func (q *workQueue) awaitCommits(workers []*shareWorker) {
	q.t.Helper()
	for _, w := range workers {
		want := w.commits.Load() + 2
		q.await(workers, func() error {
			if w.commits.Load() < want {
				return fmt.Errorf("%s commits nothing", w.client)
			}
			return nil
		})
	}
}

// shareEach gives each client a group of its own, which must process each record exactly once.
func shareEach(t *testing.T, address, topic string, secured *guarded, want []record) {
	for _, client := range shareClients {
		t.Run(client, func(t *testing.T) {
			q := newWorkQueue(t, address, client, topic)
			q.secured = secured
			compare(t, q.drain(1, q.start(client)), sortedRecords(want))
		})
	}
}

// The topic is compacted, and has committed and aborted transactions.
func TestShareGroupSkipsGaps(t *testing.T) {
	t.Parallel()
	harness.NeedKaas(t)
	source := harness.Start(t, harness.Options{Overrides: eager, Decodes: compacting})
	l := logWithGaps(t, source)
	want := l.visible()
	// The copy is read first, because a mirror also copies the start offsets of share groups.
	t.Run("mirrored", func(t *testing.T) {
		testtier.Soak(t)
		target := harness.Start(t, harness.Options{Decodes: compacting}).Bootstrap()
		mirrorcli.Create(t, source.Bootstrap(), target).AwaitTopic(l.topic, "mirroring")
		franzCommitted(t, target, l.topic, len(want))
		shareEach(t, target, l.topic, nil, want)
	})
	shareEach(t, source.Bootstrap(), l.topic, nil, want)
}

func TestShareGroupReadsRemoteStorage(t *testing.T) {
	testtier.Soak(t)
	broker := harness.Start(t, harness.Options{
		Flags: []string{"--remote-storage", "file://" + t.TempDir()}, Decodes: compacting,
		Overrides: map[string]string{"remote.log.manager.task.interval.ms": "100", "log.retention.check.interval.ms": "100"},
	})
	l := newRawLog(t, broker, "tiered", time.Now().UnixMilli(), "segment.bytes", strconv.Itoa(compactedSegment))
	for i := range 30 {
		overwrite(l, 5, strconv.Itoa(i))
		l.data("t1", codecs[i%len(codecs)], fmt.Sprint("transaction=", i))
		l.finish("t1", i%2 == 0)
	}
	want := l.visible()
	l.configure("remote.storage.enable", "true")
	l.configure("local.retention.bytes", "1")
	harness.Eventually(t, shareTimeout, func() error {
		const earliestLocal = -4
		request := kmsg.NewPtrListOffsetsRequest()
		request.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: l.topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{{CurrentLeaderEpoch: -1, Timestamp: earliestLocal}}}}
		if start := tell[*kmsg.ListOffsetsResponse](t, l.client.SeedBrokers()[0], request).Topics[0].Partitions[0].Offset; start < l.end/2 {
			return fmt.Errorf("the local log starts at offset %d of %d", start, l.end)
		}
		return nil
	})
	shareEach(t, broker.Bootstrap(), l.topic, nil, want)
}

// Read on the group and the topic is enough. With a delivery limit of 2, a throttled fetch that used
// up an attempt would drop records.
func TestShareGroupWithTLSACLsAndQuota(t *testing.T) {
	testtier.Soak(t)
	const topic, principal = "jobs", "User:" + user
	broker := startGuarded(t, map[string]string{
		"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS",
		"group.share.delivery.count.limit": "2",
	})
	address, want := broker.Bootstrap(), numbered("job", 3000)
	createTopic(t, address, topic, 1)
	franzProduce(t, address, topic, want, kgo.ProducerBatchMaxBytes(4096), kgo.ProducerBatchCompression(kgo.NoCompression()))
	allow(t, address, rule{principal, kmsg.ACLResourceTypeTopic, topic, kmsg.ACLOperationRead})
	for _, group := range shareClients {
		allow(t, address, rule{principal, kmsg.ACLResourceTypeGroup, group, kmsg.ACLOperationRead})
	}
	quota := &kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{{
		Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user", Name: new(user)}},
		Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "consumer_byte_rate", Value: 30_000}},
	}}}
	if code := tell[*kmsg.AlterClientQuotasResponse](t, newFranz(t, address).SeedBrokers()[0], quota).Entries[0].ErrorCode; code != 0 {
		t.Fatalf("set the quota: %v", kerr.ErrorForCode(code))
	}
	shareEach(t, address, topic, &broker, want)
	if !regexp.MustCompile(`(?m)^kaas_quota_throttle_seconds_total\S* [0.]*[1-9]`).MatchString(broker.Metrics(t)) {
		t.Error("no fetch was throttled")
	}

	denied := newWorkQueue(t, address, "denied", topic)
	denied.secured = &broker
	java := denied.start("java").process
	java.Wait(t, shareTimeout)
	expect(t, java.Errors(), "GroupAuthorizationException")
}
