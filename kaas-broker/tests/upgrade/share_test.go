package upgrade

import (
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// One record of a share group would make that release refuse the whole coordinator slot. The
// broker is killed as soon as the level is lowered.
func TestReleaseOfLevel3OpensTheSlotOfAShareGroup(t *testing.T) {
	harness.NeedKaas(t)
	const group = "share-workers"
	options := harness.Options{Dir: t.TempDir()}
	current := harness.Start(t, options)
	c := connect(t, current.Bootstrap())
	c.fillSource()
	newest := connect(t, current.Bootstrap(), kgo.MaxVersions(kversion.Stable()))
	newest.do(&kmsg.AlterShareGroupOffsetsRequest{GroupID: group, Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{
		{Topic: payments.topic, Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{StartOffset: 1}}},
	}})
	newest.do(&kmsg.ShareGroupHeartbeatRequest{GroupID: group, MemberID: "a", SubscribedTopicNames: []string{payments.topic}})
	if err := c.lowerLevel(3, safeDowngrade); !errors.Is(err, kerr.InvalidUpdateVersion) {
		t.Fatalf("a safe downgrade with a share group: %v", err)
	}
	must.Succeed(t, c.lowerLevel(3, unsafeDowngrade))
	current.Kill(t)

	options.Binary = harness.LastWithoutLevel4.Binary(t)
	c = connect(t, harness.Start(t, options).Bootstrap())
	c.commit(group, member{Generation: -1}, payments, 2)
	for _, name := range []string{group, consumerGroup} {
		c.awaitCommitted(name, payments, 2)
	}
}
