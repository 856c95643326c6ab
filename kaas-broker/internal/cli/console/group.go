package console

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// member is the consumer's part in its group. The client calls its methods.
type member struct {
	consumption *Consumption
	scout       *connection
	topicID     [16]byte
	partitions  int32          // of the topic, when the consumer began
	spans       map[int32]span // nil unless Last, Since or UntilEnd is set
	ends        *ends
	// ready is called once the member knows its partitions and where to begin them.
	ready  func()
	warned sync.Once
	// recreated keeps the offsets of a deleted topic from being committed for its successor.
	recreated atomic.Bool

	mu          sync.Mutex
	client      *kgo.Client
	uncommitted error // why the last commit of start offsets failed
}

func (m *member) options() []kgo.Opt {
	return []kgo.Opt{
		kgo.ConsumerGroup(m.consumption.Group), kgo.AutoCommitMarks(),
		// A group needs an assignor that all members have. These are the defaults of the other clients.
		kgo.Balancers(kgo.RangeBalancer(), kgo.RoundRobinBalancer(), kgo.CooperativeStickyBalancer(), kgo.StickyBalancer()),
		kgo.OnPartitionsAssigned(m.assigned), kgo.AdjustFetchOffsetsFn(m.begin),
		kgo.OnPartitionsRevoked(m.revoked), kgo.OnPartitionsLost(m.lost),
	}
}

// revoked commits, as the callback that it replaces does.
func (m *member) revoked(ctx context.Context, client *kgo.Client, partitions map[string][]int32) {
	m.lost(ctx, client, partitions)
	if !m.recreated.Load() {
		_ = client.CommitMarkedOffsets(ctx) // otherwise the next owner repeats some records
	}
}

func (m *member) lost(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
	m.ends.revoke(partitions[m.consumption.Topic])
}

func (m *member) assigned(_ context.Context, client *kgo.Client, partitions map[string][]int32) {
	m.mu.Lock()
	m.client = client
	m.mu.Unlock()
	if len(partitions[m.consumption.Topic]) == 0 {
		m.ends.assign(nil)
		m.ready()
	}
}

// begin commits the start of each partition that the group has not read yet. Otherwise a run without
// records would leave no offset, and the next one would skip what was written between the two. A
// partition that was added since the group began to read the topic starts at its first record.
func (m *member) begin(ctx context.Context, offsets map[string]map[int32]kgo.Offset) (map[string]map[int32]kgo.Offset, error) {
	defer m.ready()
	c := m.consumption
	list, resumes := c.endLister(), false
	for _, offset := range offsets[c.Topic] {
		resumes = resumes || offset.EpochOffset().Offset >= 0
	}
	if resumes || c.Start == kgo.NewOffset().AtStart() {
		list = (*kadm.Client).ListStartOffsets
	}
	listed := sync.OnceValue(func() kadm.ListedOffsets {
		ctx, cancel := context.WithTimeout(ctx, answerTime)
		defer cancel()
		listed, _ := list(kadm.NewClient(m.scout.Client), ctx, c.Topic) // the client keeps asking for the partitions that are missing
		return listed
	})
	starts := map[int32]kgo.EpochOffset{}
	for partition, offset := range offsets[c.Topic] {
		if offset.EpochOffset().Offset >= 0 {
			continue
		}
		if s, found := m.spans[partition]; found {
			starts[partition] = kgo.EpochOffset{Epoch: -1, Offset: s.start}
		} else if partition >= m.partitions {
			starts[partition] = kgo.EpochOffset{Epoch: -1, Offset: 0}
		} else if start, found := listed().Lookup(c.Topic, partition); found && start.Err == nil {
			starts[partition] = kgo.EpochOffset{Epoch: -1, Offset: start.Offset}
		}
	}
	if len(starts) < len(offsets[c.Topic]) && (c.Last > 0 || !c.Since.IsZero()) {
		m.warned.Do(func() {
			c.Notice("warning: the group continues at its committed offsets, not at --last or --since; kaas groups reset-offsets moves them")
		})
	}
	for partition, start := range starts {
		offsets[c.Topic][partition] = kgo.NewOffset().At(start.Offset)
	}
	// A new topic of this name must not inherit the old one's start offsets.
	if len(starts) > 0 && !m.scout.isRecreated(ctx, m.topicID) {
		m.commit(ctx, starts)
	}
	m.ends.assign(offsets[c.Topic])
	return offsets, nil
}

func (m *member) commit(ctx context.Context, starts map[int32]kgo.EpochOffset) {
	m.mu.Lock()
	client := m.client
	m.mu.Unlock()
	client.CommitOffsetsSync(ctx, map[string]map[int32]kgo.EpochOffset{m.consumption.Topic: starts},
		func(_ *kgo.Client, _ *kmsg.OffsetCommitRequest, response *kmsg.OffsetCommitResponse, err error) {
			if err == nil {
				for _, topic := range response.Topics {
					for _, p := range topic.Partitions {
						err = cmp.Or(err, kerr.ErrorForCode(p.ErrorCode))
					}
				}
			}
			m.mu.Lock()
			defer m.mu.Unlock()
			m.uncommitted = err
		})
}

// leave commits what has been printed, and leaves the group.
func (m *member) leave(ctx context.Context, client *kgo.Client) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaveTime)
	defer cancel()
	if differ(m.topicID, m.scout.metadata.TopicID) {
		m.recreated.Store(true)
		_ = client.LeaveGroupContext(ctx)
		return
	}
	err := client.CommitMarkedOffsets(ctx)
	m.mu.Lock()
	err = cmp.Or(err, m.uncommitted)
	m.mu.Unlock()
	if err != nil {
		m.consumption.Notice("the group's position is not committed: " + err.Error())
	}
	_ = client.LeaveGroupContext(ctx) // otherwise the group notices by itself
}
