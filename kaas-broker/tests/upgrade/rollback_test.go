package upgrade

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// The groups of format level 3: one commits as a member, and one in transactions.
const (
	consumerGroup = "consumer-protocol"
	pipelineGroup = "pipeline"
)

// This build runs the workload of the fixtures and is killed. The release continues its clients.
func TestReleaseOpensADirectoryAtItsHighestLevel(t *testing.T) {
	harness.NeedKaas(t)
	for _, release := range harness.Releases(t) {
		if !release.HasLevel4() {
			continue
		}
		t.Run(release.String(), func(t *testing.T) {
			release.NightlyUnlessLast(t)
			f, released, dir := &fixture{Release: release}, release.Binary(t), t.TempDir()
			cluster, source := f.fill(t, harness.Binary(t), dir)
			loseUnsyncedPages(t, dir)
			source.Resume(t)
			for _, b := range cluster.Brokers {
				b.SetBinary(released)
			}
			cluster.Resume(t)
			cluster.Settle(t)
			c := connect(t, cluster.Bootstrap())
			c.compare(f.Seen)
			f.continueClients(c)
		})
	}
}

// TestReleaseOpensADirectoryThatUsedLevel3 uses everything that format level 3 allows, lowers the
// level to the release's highest, and kills the broker at once. A transaction of the second protocol
// is still open.
func TestReleaseOpensADirectoryThatUsedLevel3(t *testing.T) {
	harness.NeedKaas(t)
	for _, release := range harness.Releases(t) {
		if release == harness.FirstRelease || release.HasLevel4() {
			continue
		}
		t.Run(release.String(), func(t *testing.T) {
			released := release.Binary(t)
			options := harness.Options{Dir: t.TempDir(), Overrides: map[string]string{"group.initial.rebalance.delay.ms": "0"}}
			current := harness.Start(t, options)
			c := connect(t, current.Bootstrap(), kgo.MaxVersions(kversion.V4_0_0()))
			c.do(&kmsg.CreateTopicsRequest{TimeoutMillis: timeoutMillis, Topics: []kmsg.CreateTopicsRequestTopic{
				{Topic: payments.topic, NumPartitions: payments.index + 1, ReplicationFactor: 1, Configs: []kmsg.CreateTopicsRequestTopicConfig{
					{Name: "compression.zstd.level", Value: new("9")}, {Name: "retention.ms", Value: new("-1")},
				}},
			}})
			c.useConsumerProtocol()
			open := c.useSecondTransactionProtocol(payments)
			current.Stop(t)
			expectRefusal(t, released, options.Dir)

			current.Resume(t)
			c.consumerHeartbeat(-1)
			if release.HasLevel3() {
				must.Succeed(t, c.lowerLevel(3, safeDowngrade))
			} else {
				if err := c.lowerLevel(1, safeDowngrade); !errors.Is(err, kerr.InvalidUpdateVersion) {
					t.Fatalf("a safe downgrade with settings of level 3: %v", err)
				}
				must.Succeed(t, c.lowerLevel(1, unsafeDowngrade))
			}
			current.Kill(t)

			options.Binary = released
			connect(t, harness.Start(t, options).Bootstrap()).checkRolledBack(open)
		})
	}
}

func expectRefusal(t *testing.T, released, dir string) {
	t.Helper()
	start := harness.Command{Program: released, Arguments: []string{"--data-dir", dir, "--listeners", "PLAINTEXT://127.0.0.1:0", "--health-addr", "off"}}
	if result := start.Try(t); result.Status == 0 || !strings.Contains(result.Output+result.Errors, "written by a later version") {
		t.Fatalf("the earlier release at the highest level: %+v", result)
	}
}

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

// The upgrade types of UpdateFeatures.
const (
	safeDowngrade   int8 = 2
	unsafeDowngrade int8 = 3
)

func (c *client) lowerLevel(level int16, kind int8) error {
	c.t.Helper()
	_, err := c.send(&kmsg.UpdateFeaturesRequest{TimeoutMillis: timeoutMillis, FeatureUpdates: []kmsg.UpdateFeaturesRequestFeatureUpdate{
		{Feature: "kaas.format.level", MaxVersionLevel: level, UpgradeType: kind},
	}})
	return err
}

func (c *client) checkRolledBack(open *producer) {
	c.t.Helper()
	must.Succeed(c.t, difference("committed records", c.committed(payments), lines{"committed=1"}))
	if _, err := c.stableOffset(pipelineGroup+"open", payments); !errors.Is(err, kerr.UnstableOffsetCommit) {
		c.t.Errorf("the offset of the open transaction: %v", err)
	}
	c.end(open, true)
	must.Succeed(c.t, difference("committed records", c.committed(payments), lines{"committed=1", "open=1"}))
	for group, want := range map[string]int64{
		consumerGroup: 5, pipelineGroup + "committed": 10, pipelineGroup + "aborted": -1, pipelineGroup + "open": 12,
	} {
		if offset, err := c.stableOffset(group, payments); offset != want || err != nil {
			c.t.Errorf("committed offset of %s: %d, %v; want %d", group, offset, err, want)
		}
	}
	c.commit(consumerGroup, c.join(consumerGroup, payments), payments, 6)
	c.set(kmsg.ConfigResourceTypeTopic, payments.topic, "segment.ms", "3600000")
	c.set(kmsg.ConfigResourceTypeBroker, "", "log.retention.ms", "3600000")
	described := ask[*kmsg.DescribeConfigsResponse](c, &kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: payments.topic, ConfigNames: []string{"retention.ms"}},
	}})
	if retention := *described.Resources[0].Configs[0].Value; retention != "-1" {
		c.t.Errorf("the topic has retention.ms=%s", retention)
	}
}
