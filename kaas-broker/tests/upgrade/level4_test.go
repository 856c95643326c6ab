package upgrade

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// The fixtures contain these names, so they cannot change.
var (
	tiered   = partition{"tiered", 0}   // all records but the last are only in the remote store
	mirrored = partition{"mirrored", 0} // still follows the source
	promoted = partition{"promoted", 0}
	jobs     = partition{"jobs", 0} // read by the share group
)

const (
	mirrorName    = "old"
	mirroredGroup = "on-the-source"
	shareGroup    = "workers"
)

// The acknowledgement types of share groups.
const (
	acceptRecord int8 = iota + 1
	releaseRecord
	rejectRecord
)

// kafka42 returns a client of the same brokers with the request versions of Kafka 4.2.
func (c *client) kafka42() *client {
	c.t.Helper()
	seeds := c.kafka.OptValue(kgo.SeedBrokers).([]string)
	return connect(c.t, strings.Join(seeds, ","), kgo.MaxVersions(kversion.V4_2_0()))
}

// useLevel4 is the part of the workload that needs format level 4.
func (w *workload) useLevel4() {
	w.useTiering()
	w.useMirror()
	w.useShareGroup()
}

func (f *fixture) continueLevel4(c *client) {
	f.continueTiering(c)
	f.continueMirror(c)
	// The first delivery of a record is not stored until the record is acknowledged.
	must.Succeed(c.t, difference("acquired records", c.kafka42().acquire("second"), lines{"@1 delivery 2", "@4 delivery 1"}))
}

func (w *workload) useTiering() {
	w.createTopic(tiered.topic, 1, map[string]string{
		"remote.storage.enable": "true", "retention.ms": "-1", "local.retention.ms": "1", "segment.bytes": "200",
	})
	for _, outcome := range []string{"committed", "aborted"} {
		p := w.newProducer(new("tiered-" + outcome))
		w.transact(w.batch(tiered, p, outcome+"=remote"), transactionalGroup, tiered, 1)
		w.end(p, outcome == "committed")
	}
	w.awaitOffset(tiered, latest, 4)
	w.awaitOffset(tiered, earliestLocal, w.produce(w.batch(tiered, nil, "plain=remote"))+1)
	w.setConfig(kmsg.ConfigResourceTypeTopic, tiered.topic, "local.retention.ms", "-2")
	w.produce(w.batch(tiered, nil, "plain=local"))
}

func (f *fixture) continueTiering(c *client) {
	want := c.committed(tiered)
	end := c.listOffset(tiered, latest, readUncommitted)
	c.setConfig(kmsg.ConfigResourceTypeTopic, tiered.topic, "local.retention.bytes", "1")
	for i := range 5 {
		record := fmt.Sprint("later=", i)
		c.produce(batch{to: tiered, at: f.Started, records: []string{record}})
		want = append(want, record)
	}
	// After a restart, uploads wait up to two minutes for the ownership of the remote store.
	if testtier.Soaking() {
		c.awaitOffset(tiered, earliestLocal, end)
	}
	must.Succeed(c.t, difference("tiered records", c.committed(tiered), want))
}

func (c *client) localStart(observation) (found lines) {
	found.addf("%s is local from %d", tiered, c.listOffset(tiered, earliestLocal, readUncommitted))
	return found
}

func (w *workload) useMirror() {
	source := connect(w.t, sourceAddress)
	for _, p := range []partition{mirrored, promoted} {
		source.createTopic(p.topic, 1, map[string]string{"retention.ms": "-1"})
		source.produce(w.batch(p, nil, "deleted=1"))
		source.produce(w.batch(p, nil, "copied=1"))
		source.do(&kmsg.DeleteRecordsRequest{TimeoutMillis: timeoutMillis, Topics: []kmsg.DeleteRecordsRequestTopic{
			{Topic: p.topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 1}}},
		}})
	}
	source.commit(mirroredGroup, member{Generation: -1}, mirrored, 2)
	properties := filepath.Join(w.t.TempDir(), "source.properties")
	must.Succeed(w.t, os.WriteFile(properties, []byte("bootstrap.servers="+sourceAddress), 0o600))
	w.command("mirror", "create", mirrorName, "--source-config", properties, "--exclude-topics", "private-.*", "--max-bytes-per-second", "1000000")
	w.awaitCommitted(mirroredGroup, mirrored, 2)
	w.promote(promoted)
	w.produce(w.batch(promoted, nil, "local=1"))
}

func (f *fixture) continueMirror(c *client) {
	source := connect(c.t, sourceAddress)
	end := source.produce(batch{to: mirrored, at: f.Started, records: []string{"copied=2"}}) + 1
	source.commit(mirroredGroup, member{Generation: -1}, mirrored, end)
	c.awaitCommitted(mirroredGroup, mirrored, end)
	c.promote(mirrored)
	c.produce(batch{to: mirrored, at: f.Started, records: []string{"local=1"}})
	must.Succeed(c.t, difference("mirrored records", c.committed(mirrored), lines{"copied=1", "copied=2", "local=1"}))
}

func (c *client) promote(p partition) { c.command("mirror", "promote", mirrorName, p.topic) }

func (c *client) mirror(observation) (found lines) {
	s := resultOf[adminapi.MirrorStatus](c, "mirror", "describe", mirrorName)
	found.addf("cluster %s at %s, topics '%s' without '%s', groups '%s', %d bytes/s",
		s.SourceClusterID, s.BootstrapServers, s.TopicPattern, s.ExcludeTopicPattern, s.GroupPattern, s.MaxBytesPerSecond)
	for _, topic := range s.Topics {
		found.addf("%s: promoted %t", topic.Name, topic.State == adminapi.StatePromoted)
	}
	return found
}

// useShareGroup leaves records in every state. The last one is still acquired.
func (w *workload) useShareGroup() {
	c := w.kafka42()
	w.createTopic(jobs.topic, 1, nil)
	c.setConfig(kmsg.ConfigResourceTypeGroupConfig, shareGroup, "share.auto.offset.reset", "earliest")
	c.setConfig(kmsg.ConfigResourceTypeGroupConfig, shareGroup, "share.record.lock.duration.ms", "60000")
	w.produce(w.batch(jobs, nil, "0=accepted", "1=released", "2=accepted", "3=rejected", "4=acquired"))
	c.acquire("first")
	c.do(&kmsg.ShareAcknowledgeRequest{
		GroupID: new(shareGroup), MemberID: new("first"), ShareSessionEpoch: 1,
		Topics: []kmsg.ShareAcknowledgeRequestTopic{{
			TopicID: c.topic(jobs.topic).TopicID,
			Partitions: []kmsg.ShareAcknowledgeRequestTopicPartition{{
				AcknowledgementBatches: []kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch{
					{LastOffset: 3, AcknowledgeTypes: []int8{acceptRecord, releaseRecord, acceptRecord, rejectRecord}},
				},
			}},
		}},
	})
}

// acquire joins the share group, and opens a share session that has the available records.
func (c *client) acquire(memberID string) (found lines) {
	c.do(&kmsg.ShareGroupHeartbeatRequest{GroupID: shareGroup, MemberID: memberID, SubscribedTopicNames: []string{jobs.topic}})
	response := ask[*kmsg.ShareFetchResponse](c, &kmsg.ShareFetchRequest{
		GroupID: new(shareGroup), MemberID: &memberID, MaxWaitMillis: timeoutMillis / 2, MinBytes: 1, MaxBytes: 1 << 20, MaxRecords: 100, BatchSize: 100,
		Topics: []kmsg.ShareFetchRequestTopic{{TopicID: c.topic(jobs.topic).TopicID, Partitions: []kmsg.ShareFetchRequestTopicPartition{{}}}},
	})
	for _, topic := range response.Topics {
		for _, acquired := range topic.Partitions[0].AcquiredRecords {
			for offset := acquired.FirstOffset; offset <= acquired.LastOffset; offset++ {
				found.addf("@%d delivery %d", offset, acquired.DeliveryCount)
			}
		}
	}
	return found
}

func (c *client) shareGroup(observation) (found lines) {
	c = c.kafka42()
	request := &kmsg.DescribeShareGroupOffsetsRequest{Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: shareGroup}}}
	for _, topic := range ask[*kmsg.DescribeShareGroupOffsetsResponse](c, request).Groups[0].Topics {
		for _, p := range topic.Partitions {
			found.addf("%s starts at %d, lag %d", partition{topic.Topic, p.Partition}, p.StartOffset, p.Lag)
		}
	}
	return append(found, c.configs(kmsg.ConfigResourceTypeGroupConfig, shareGroup, kmsg.ConfigSourceGroupConfig)...)
}

// awaitOffset waits until ListOffsets returns at least the offset.
func (c *client) awaitOffset(p partition, timestamp, offset int64) {
	c.t.Helper()
	harness.Eventually(c.t, 4*time.Minute, func() error {
		if got := c.listOffset(p, timestamp, readUncommitted); got < offset {
			return fmt.Errorf("%s has offset %d for timestamp %d, want %d", p, got, timestamp, offset)
		}
		return nil
	})
}

func (c *client) awaitCommitted(group string, p partition, want int64) {
	c.t.Helper()
	harness.Eventually(c.t, timeout, func() error {
		if offset, err := c.stableOffset(group, p); offset != want || err != nil {
			return errors.Join(fmt.Errorf("%s has offset %d in %s, want %d", group, offset, p, want), err)
		}
		return nil
	})
}
