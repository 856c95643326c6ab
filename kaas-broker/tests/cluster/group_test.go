package cluster

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/ledger"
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
	commits  *ledger.Commits

	mu   sync.Mutex
	seen []map[int64]bool // by partition and offset
}

// consume has two members read a topic and commit what they have read.
func (l *faultRun) consume(ctx context.Context, topic string) *group {
	g := &group{faultRun: l, name: topic + "-readers"}
	g.commits = ledger.NewCommits(func(format string, arguments ...any) { l.t.Errorf(g.name+": "+format, arguments...) })
	for range partitions {
		g.seen = append(g.seen, map[int64]bool{})
	}
	w := l.add("group")
	for number := range 2 {
		attempts := &ledger.Attempts{Member: number}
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
				err := member.CommitUncommittedOffsets(kgo.PreCommitFnContext(committing, attempts.Prepare))
				cancel()
				g.noteCommit(attempts.Last(), offsets[topic], err)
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

func (g *group) read(r *kgo.Record) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.seen[r.Partition][r.Offset] = true
}

func (g *group) noteCommit(attempt string, offsets map[int32]kgo.EpochOffset, err error) {
	if _, refused := errors.AsType[*kerr.Error](err); refused {
		g.commits.Answer(attempt, nil)
	} else if err == nil {
		g.commits.Answer(attempt, offsets)
	}
}

// ask wants the coordinator to return no offset below those that were known before the request.
func (g *group) ask(ctx context.Context, client *kgo.Client) {
	floor := g.commits.Highest()
	commits, ok := fetchCommits(ctx, client, g.name)
	if !ok {
		return
	}
	fetched := map[int32]ledger.Commit{}
	for p, commit := range commits {
		fetched[p.partition] = ledger.Commit{Offset: commit.Offset, Attempt: *cmp.Or(commit.Metadata, new(""))}
	}
	g.commits.Fetched(floor, fetched)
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
		committed := make([]int64, partitions)
		for partition, offset := range g.commits.Highest() {
			committed[partition] = offset
		}
		return slices.Equal(committed, ends)
	})
	g.mu.Lock()
	defer g.mu.Unlock()
	for partition, end := range ends {
		if len(g.seen[partition]) != int(end) {
			g.faultRun.t.Errorf("%s: %d of %d records in partition %d were read", g.name, len(g.seen[partition]), end, partition)
		}
	}
}
