package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// session is longer than it takes to replace a coordinator: no member is removed from a group
// because it moves. A member that has ended without a word, since its coordinator was dead, holds
// up the next one for as long.
var session = harness.ScaleTimeout(8 * time.Second)

// group remembers what members of a consumer group have read and committed.
type group struct {
	faultRun *faultRun
	name     string

	mu        sync.Mutex
	seen      []map[int64]bool // by partition and offset
	committed []int64          // by partition: the highest that any client has seen
	answered  map[string]bool  // by the metadata of an attempt to commit
}

// consume has two members read a topic and commit what they have read.
func (l *faultRun) consume(ctx context.Context, topic string) *group {
	g := &group{faultRun: l, name: topic + "-readers", committed: make([]int64, partitions), answered: map[string]bool{}}
	for range partitions {
		g.seen = append(g.seen, map[int64]bool{})
	}
	w := l.add("group")
	for number := range 2 {
		attempts := &commitAttempts{member: number}
		// A rebalance between a poll and its commit would let the client leave partitions out of
		// the commit, or send their offsets after another member has had them.
		member := connect(l.t, l.cluster.Bootstrap(), kgo.ConsumerGroup(g.name), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit(),
			kgo.BlockRebalanceOnPoll(), kgo.WithHooks(attempts),
			kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.SessionTimeout(session), kgo.HeartbeatInterval(session/16))
		l.others.Go(func() {
			defer member.CloseAllowingRebalance()
			for ; ctx.Err() == nil; member.AllowRebalance() {
				fetches := member.PollFetches(ctx)
				fetches.EachRecord(func(r *kgo.Record) { g.read(r) })
				if fetches.NumRecords() == 0 {
					continue
				}
				offsets := member.UncommittedOffsets()
				committing, cancel := context.WithTimeout(context.Background(), waitTimeout)
				err := member.CommitUncommittedOffsets(kgo.PreCommitFnContext(committing, attempts.prepare))
				cancel()
				g.noteCommit(attempts.last(), offsets[topic], err)
				if err != nil {
					l.reached("member of a group", err)
					continue
				}
				w.progress.Add(int64(fetches.NumRecords()))
			}
		})
	}
	observer := connect(l.t, l.cluster.Bootstrap())
	l.others.Go(func() {
		for ctx.Err() == nil {
			g.ask(ctx, observer)
			time.Sleep(5 * again / 2)
		}
	})
	return g
}

// commitAttempts gives each OffsetCommit that a member sends its own metadata, also each one that
// the client repeats by itself.
type commitAttempts struct {
	member int

	mu       sync.Mutex
	count    int
	metadata *string // of the next attempt; the request under way points to it
	sent     string
}

func (a *commitAttempts) prepare(request *kmsg.OffsetCommitRequest) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.metadata = new(a.nextLocked())
	for _, topic := range request.Topics {
		for i := range topic.Partitions {
			topic.Partitions[i].Metadata = a.metadata
		}
	}
	return nil
}

// OnBrokerWrite runs after the client has encoded a request, and before it can repeat it.
func (a *commitAttempts) OnBrokerWrite(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if key == kmsg.OffsetCommit.Int16() {
		a.sent, *a.metadata = *a.metadata, a.nextLocked()
	}
}

func (a *commitAttempts) nextLocked() string {
	a.count++
	return fmt.Sprintf("attempt %d of member %d", a.count, a.member)
}

func (a *commitAttempts) last() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.sent
}

func (g *group) read(r *kgo.Record) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.seen[r.Partition][r.Offset] = true
}

func (g *group) noteCommit(attempt string, offsets map[int32]kgo.EpochOffset, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if err != nil {
		if _, refused := errors.AsType[*kerr.Error](err); refused {
			g.answered[attempt] = true
		}
		return
	}
	g.answered[attempt] = true
	for partition, offset := range offsets {
		g.committed[partition] = max(g.committed[partition], offset.Offset)
	}
}

// ask wants the coordinator to return no offset below those that were known before the request.
//
// The exception is an attempt that its client has abandoned. As in Kafka, it can arrive on its old
// connection after a later commit. The loss of a commit would show the acknowledged one before it.
func (g *group) ask(ctx context.Context, client *kgo.Client) {
	g.mu.Lock()
	floor := slices.Clone(g.committed)
	g.mu.Unlock()
	commits, ok := fetchCommits(ctx, client, g.name)
	if !ok {
		return
	}
	byPartition := make([]kmsg.OffsetFetchResponseGroupTopicPartition, partitions)
	for p, commit := range commits {
		byPartition[p.partition] = commit
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	for partition, commit := range byPartition {
		attempt := *cmp.Or(commit.Metadata, new(""))
		if commit.Offset < floor[partition] && (attempt == "" || g.answered[attempt]) {
			g.faultRun.t.Errorf("%s: partition %d is committed up to %d by %q, it was %d before", g.name, partition, commit.Offset, attempt, floor[partition])
		}
		g.committed[partition] = max(g.committed[partition], commit.Offset)
	}
}

// fetchCommits fetches all offsets of a group. It returns false after any error.
func fetchCommits(ctx context.Context, client *kgo.Client, group string) (map[topicPartition]kmsg.OffsetFetchResponseGroupTopicPartition, bool) {
	request := kmsg.NewPtrOffsetFetchRequest()
	asked := kmsg.NewOffsetFetchRequestGroup()
	asked.Group = group
	request.Groups = append(request.Groups, asked)
	response, err := request.RequestWith(ctx, client)
	if err != nil || kerr.ErrorForCode(response.Groups[0].ErrorCode) != nil {
		return nil, false
	}
	offsets := map[topicPartition]kmsg.OffsetFetchResponseGroupTopicPartition{}
	for _, topic := range response.Groups[0].Topics {
		for _, p := range topic.Partitions {
			if p.ErrorCode != 0 {
				return nil, false
			}
			offsets[topicPartition{topic.Topic, p.Partition}] = p
		}
	}
	return offsets, true
}

// finish waits until everything is committed, and fails the test for records that no consumer has
// read.
func (g *group) finish(ends []int64) {
	g.faultRun.t.Helper()
	g.faultRun.await("all records are committed", func() bool {
		g.mu.Lock()
		defer g.mu.Unlock()
		return slices.Equal(g.committed, ends)
	})
	g.mu.Lock()
	defer g.mu.Unlock()
	for partition, end := range ends {
		if len(g.seen[partition]) != int(end) {
			g.faultRun.t.Errorf("%s: %d of %d records in partition %d were read", g.name, len(g.seen[partition]), end, partition)
		}
	}
}
