package console

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxShareRecords is how many records one fetch acquires, as in Kafka's consumer.
const maxShareRecords = 500

// shareFetchWait is short because the client asks one broker at a time, so each broker without
// records delays those of the others.
const shareFetchWait = 25 * time.Millisecond

// shareMember is the consumer's part in a share group. The client calls its methods.
type shareMember struct {
	consumption *Consumption
	// ready is called once the member has partitions.
	ready  func()
	warned sync.Once
}

func (m *shareMember) options() []kgo.Opt {
	c := m.consumption
	return []kgo.Opt{
		kgo.ShareGroup(c.ShareGroup), kgo.ConsumeTopics(c.Topic), kgo.KeepRetryableFetchErrors(), kgo.WithHooks(m),
		kgo.FetchMaxWait(shareFetchWait),
		// A record that is acquired and not printed loses a delivery attempt.
		kgo.ShareMaxRecordsStrict(), kgo.ShareMaxRecords(int32(min(cmp.Or(c.MaxMessages, maxShareRecords), maxShareRecords))),
		kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) { m.warn(results.Error()) }),
	}
}

// OnBrokerWrite implements kgo.HookBrokerWrite. The client has no callback for a share assignment.
func (m *shareMember) OnBrokerWrite(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	if key == kmsg.ShareFetch.Int16() {
		m.ready()
	}
}

func (m *shareMember) warn(err error) {
	if err != nil {
		m.warned.Do(func() { m.consumption.Notice("printed records may be delivered again: " + err.Error()) })
	}
}

// leave acknowledges what has been printed, releases the rest, and leaves the group.
func (m *shareMember) leave(ctx context.Context, client *kgo.Client) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaveTime)
	defer cancel()
	m.warn(client.FlushAcks(ctx))
	_ = client.LeaveGroupContext(ctx) // otherwise the group notices by itself
}
