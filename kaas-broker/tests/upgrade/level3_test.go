package upgrade

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// The fixtures contain these names, so they cannot change.
var (
	accounts  = partition{"ledger", 0}    // has the transactions of the second protocol
	journaled = partition{"journaled", 0} // its last record is only in a journal
)

// secondProtocol is a producer with an open transaction at the kill.
const secondProtocol = "second-protocol"

// kafka4 returns a client of the same brokers with the request versions of Kafka 4.0.
func (c *client) kafka4() *client {
	c.t.Helper()
	seeds := c.kafka.OptValue(kgo.SeedBrokers).([]string)
	return connect(c.t, strings.Join(seeds, ","), kgo.MaxVersions(kversion.V4_0_0()))
}

// useLevel3 is the part of the workload that needs format levels 2 and 3.
func (w *workload) useLevel3() {
	c := w.kafka4()
	w.createTopic(accounts.topic, 1, map[string]string{"compression.zstd.level": "9"})
	w.fixture.Consumer = c.useConsumerProtocol()
	w.fixture.Producers[secondProtocol] = c.useSecondTransactionProtocol(accounts)
	// This group has no offset, so only its coordinator's memory has it.
	w.do(&kmsg.DeleteGroupsRequest{Groups: []string{pipelineGroup + "aborted"}})
	w.createTopic(journaled.topic, 1, nil)
}

// fillJournal comes right before the kill, because a checkpoint syncs a partition after 5 idle
// seconds, and a whole observation can take longer.
func (w *workload) fillJournal() {
	for _, record := range []string{"first=in the journal", "second=in the journal"} {
		w.produce(w.batch(journaled, nil, record))
	}
	w.observeAgain(w.fixture.Seen, journaled)
}

// loseUnsyncedPages turns the kill into a power cut for one partition on a local disk, where its
// segment was never synced.
func loseUnsyncedPages(t *testing.T, dir string) {
	t.Helper()
	path, content := journaledSegment(t, dir)
	must.Succeed(t, os.WriteFile(path, bytes.Repeat([]byte{0}, len(content)), 0o600))
}

func journaledSegment(t *testing.T, dir string) (path string, content []byte) {
	t.Helper()
	segments, err := filepath.Glob(filepath.Join(dir, "*", journaled.topic, "*", "0", "*.log"))
	if err != nil || len(segments) != 1 {
		t.Fatalf("segments of %s: %q, %v", journaled, segments, err)
	}
	content, err = os.ReadFile(segments[0])
	must.Succeed(t, err)
	return segments[0], content
}

func (f *fixture) continueLevel3(c *client) {
	if epoch := c.consumerHeartbeat(f.Consumer.Generation).Generation; epoch != f.Consumer.Generation {
		c.t.Errorf("the member of %s has epoch %d, want %d", consumerGroup, epoch, f.Consumer.Generation)
	}
	c.commit(consumerGroup, f.Consumer, payments, 6)

	p := *f.Producers[secondProtocol]
	c.produce(batch{to: accounts, from: &p, at: f.Started, records: []string{"open=2"}})
	c.end(&p, true)
	if err := difference("committed records", c.committed(accounts), lines{"committed=1", "open=1", "open=2"}); err != nil {
		c.t.Error(err)
	}
	if offset, err := c.stableOffset(pipelineGroup+"open", payments); offset != 12 || err != nil {
		c.t.Errorf("committed offset of the open transaction: %d, %v; want 12", offset, err)
	}
}

func (c *client) features(observation) (found lines) {
	request := &kmsg.ApiVersionsRequest{ClientSoftwareName: "fixture", ClientSoftwareVersion: "1", NodeID: -1}
	for _, feature := range ask[*kmsg.ApiVersionsResponse](c.kafka4(), request).FinalizedFeatures {
		if feature.Name == "share.version" { // the data decides only whether there are share groups
			feature.MaxVersionLevel = min(feature.MaxVersionLevel, 1)
		}
		if feature.Name != "metadata.version" { // it follows the software, not the data
			found.addf("%s=%d", feature.Name, feature.MaxVersionLevel)
		}
	}
	return found.sorted()
}

func (c *client) consumerGroup(observation) (found lines) {
	c = c.kafka4()
	g := ask[*kmsg.ConsumerGroupDescribeResponse](c, &kmsg.ConsumerGroupDescribeRequest{Groups: []string{consumerGroup}}).Groups[0]
	found.addf("%s, epoch %d, assignment epoch %d, assignor %s", g.State, g.Epoch, g.AssignmentEpoch, g.AssignorName)
	for _, m := range g.Members {
		found.addf("member %s, epoch %d, subscribed to %v", m.MemberID, m.MemberEpoch, m.SubscribedTopics)
		for _, topic := range m.Assignment.TopicPartitions {
			found.addf("member %s has %s %v", m.MemberID, topic.Topic, topic.Partitions)
		}
	}
	return append(found, c.configs(kmsg.ConfigResourceTypeGroupConfig, consumerGroup, kmsg.ConfigSourceGroupConfig)...)
}

// The groups of format level 3: one commits as a member, and one in transactions.
const (
	consumerGroup = "consumer-protocol"
	pipelineGroup = "pipeline"
)

func (c *client) useConsumerProtocol() member {
	c.t.Helper()
	c.set(kmsg.ConfigResourceTypeGroupConfig, consumerGroup, "consumer.session.timeout.ms", "50000")
	c.set(kmsg.ConfigResourceTypeBroker, "", "compression.gzip.level", "5") // allowed at any level
	m := c.consumerHeartbeat(0)
	c.commit(consumerGroup, m, payments, 5)
	return m
}

func (c *client) set(kind kmsg.ConfigResourceType, name, key, value string) {
	c.t.Helper()
	c.do(&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kind, ResourceName: name, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: key, Value: &value}},
	}}})
}

// consumerHeartbeat joins the group with epoch 0, and leaves it with -1.
func (c *client) consumerHeartbeat(epoch int32) member {
	c.t.Helper()
	request := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	request.Group, request.MemberID, request.MemberEpoch = consumerGroup, "member-1", epoch
	if epoch == 0 {
		request.RebalanceTimeoutMillis, request.SubscribedTopicNames = timeoutMillis, []string{payments.topic}
		request.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	}
	return member{ID: request.MemberID, Generation: ask[*kmsg.ConsumerGroupHeartbeatResponse](c, request).MemberEpoch}
}

// useSecondTransactionProtocol commits one transaction, aborts one, and leaves one open.
func (c *client) useSecondTransactionProtocol(to partition) *producer {
	c.t.Helper()
	p := c.newProducer(new(secondProtocol))
	for i, outcome := range []string{"committed", "aborted", "open"} {
		c.produce(batch{to: to, from: p, at: time.Now(), records: []string{outcome + "=1"}})
		c.do(&kmsg.TxnOffsetCommitRequest{
			TransactionalID: *p.TransactionalID, ProducerID: p.ID, ProducerEpoch: p.Epoch, Group: pipelineGroup + outcome, Generation: -1,
			Topics: []kmsg.TxnOffsetCommitRequestTopic{{
				Topic: payments.topic, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Partition: payments.index, Offset: int64(10 + i)}},
			}},
		})
		if outcome == "open" {
			break
		}
		ended := ask[*kmsg.EndTxnResponse](c, &kmsg.EndTxnRequest{
			TransactionalID: *p.TransactionalID, ProducerID: p.ID, ProducerEpoch: p.Epoch, Commit: outcome == "committed",
		})
		if ended.ProducerEpoch != p.Epoch+1 {
			c.t.Fatalf("EndTxn v%d took the epoch from %d to %d", ended.Version, p.Epoch, ended.ProducerEpoch)
		}
		p.Epoch, p.Sequence = ended.ProducerEpoch, 0
	}
	return p
}
