package upgrade

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// The source's log begins above offset 0 and ends in an open transaction, so the copy has a filler
// and a marker of the promotion. The broker is killed as soon as the level is lowered.
func TestReleaseOfLevel3OpensAPromotedMirror(t *testing.T) {
	harness.NeedKaas(t)
	released := harness.LastWithoutLevel4.Binary(t)
	bootstrap := harness.Start(t, harness.Options{Binary: released}).Bootstrap()
	source := connect(t, bootstrap)
	source.fillSource()

	options := harness.Options{Dir: t.TempDir()}
	current := harness.Start(t, options)
	c := connect(t, current.Bootstrap())
	change := func(keys map[string]string) error {
		_, err := c.send(adminapi.MirrorChangeRequest("old", keys))
		return err
	}
	must.Succeed(t, change(map[string]string{adminapi.KeyCreate: "true", adminapi.KeySource: "bootstrap.servers=" + bootstrap}))
	imported := func() error {
		if offset, err := c.stableOffset(consumerGroup, payments); offset != 2 || err != nil {
			return errors.Join(fmt.Errorf("the group has offset %d", offset), err)
		}
		return nil
	}
	harness.Eventually(t, timeout, imported)
	source.transact(batch{to: payments, from: source.newProducer(new(toAbort)), at: time.Now(), records: []string{"open=1"}}, pipelineGroup, payments, 1)
	harness.Eventually(t, timeout, func() error {
		if end := c.listOffset(payments, latest, readUncommitted); end != 3 {
			return fmt.Errorf("the copy ends at %d", end)
		}
		return nil
	})
	must.Succeed(t, change(map[string]string{adminapi.KeyForcePromote: adminapi.AllTopics}))
	if err := c.lowerLevel(3, unsafeDowngrade); !errors.Is(err, kerr.InvalidUpdateVersion) {
		t.Fatalf("a downgrade with a mirror: %v", err)
	}
	harness.Eventually(t, timeout, func() error { return change(map[string]string{adminapi.KeyDelete: "true"}) })
	must.Succeed(t, c.lowerLevel(3, safeDowngrade))
	current.Kill(t)

	options.Binary = released
	c = connect(t, harness.Start(t, options).Bootstrap())
	c.produce(batch{to: payments, from: c.newProducer(nil), at: time.Now(), records: []string{"local=1"}})
	must.Succeed(t, difference("committed records", c.committed(payments), lines{"copied=1", "local=1"}))
	must.Succeed(t, imported())
}

func (c *client) fillSource() {
	c.t.Helper()
	c.do(&kmsg.CreateTopicsRequest{TimeoutMillis: timeoutMillis, Topics: []kmsg.CreateTopicsRequestTopic{
		{Topic: payments.topic, NumPartitions: 1, ReplicationFactor: 1},
	}})
	for _, record := range []string{"deleted=1", "copied=1"} {
		c.produce(batch{to: payments, from: c.newProducer(nil), at: time.Now(), records: []string{record}})
	}
	c.do(&kmsg.DeleteRecordsRequest{TimeoutMillis: timeoutMillis, Topics: []kmsg.DeleteRecordsRequestTopic{
		{Topic: payments.topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 1}}},
	}})
	c.commit(consumerGroup, member{Generation: -1}, payments, 2)
}
