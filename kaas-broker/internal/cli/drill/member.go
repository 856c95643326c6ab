package drill

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/ledger"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// sessionTimeout is also how long a member that a failover has orphaned holds up the group.
	sessionTimeout = 10 * time.Second
	// leaveTimeout bounds the last request of a member.
	leaveTimeout = 5 * time.Second
)

// member reads a workload's topic in a group, and commits offsets.
type member struct {
	w        *workload
	client   *kgo.Client
	attempts *ledger.Attempts
	// positions never go back, not even after a rebalance, so neither do the commits.
	positions []atomic.Int64
}

func (w *workload) join() (m *member, err error) {
	m = &member{w: w, attempts: &ledger.Attempts{}, positions: make([]atomic.Int64, w.partitions)}
	m.client, err = w.connect(kgo.ConsumerGroup(w.topic), kgo.ConsumeTopics(w.topic), kgo.DisableAutoCommit(), kgo.WithHooks(m.attempts),
		kgo.SessionTimeout(sessionTimeout), kgo.RebalanceTimeout(sessionTimeout), kgo.HeartbeatInterval(time.Second))
	return m, err
}

func (m *member) run(ctx context.Context) {
	var committer sync.WaitGroup
	committer.Go(func() { m.keepCommitting(ctx) })
	for ctx.Err() == nil {
		fetches := m.client.PollFetches(ctx)
		fetches.EachError(func(_ string, partition int32, err error) {
			m.w.progress.note(stream{opConsume, max(partition, 0)}, err)
		})
		fetches.EachRecord(m.read)
	}
	committer.Wait()
	leaving, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaveTimeout)
	defer cancel()
	_ = m.client.LeaveGroupContext(leaving) // the cleanup outlasts the session
	m.client.Close()
}

func (m *member) read(r *kgo.Record) {
	if r.Partition >= m.w.partitions { // someone has added it
		return
	}
	m.w.history.read(r)
	m.w.progress.note(stream{opConsume, r.Partition}, nil)
	if position := &m.positions[r.Partition]; r.Offset >= position.Load() {
		position.Store(r.Offset + 1)
		m.w.observe(m.w, opConsume, time.Since(r.Timestamp))
	}
}

// keepCommitting commits one partition at a time, and fetches all. A commit of all partitions that is
// retried through a failover would overwrite the evidence of a loss.
func (m *member) keepCommitting(ctx context.Context) {
	for partition := int32(0); ctx.Err() == nil; partition = (partition + 1) % m.w.partitions {
		if offset := m.positions[partition].Load(); offset > 0 {
			err := m.commit(ctx, partition, offset)
			m.w.progress.note(stream{operation: opCommit}, cmp.Or(err, m.fetchCommits(ctx)))
		}
		_ = retry.Sleep(ctx, m.w.interval)
	}
}

func (m *member) commit(ctx context.Context, partition int32, offset int64) error {
	offsets := map[int32]kgo.EpochOffset{partition: {Epoch: -1, Offset: offset}}
	var result error
	m.client.CommitOffsetsSync(kgo.PreCommitFnContext(ctx, m.attempts.Prepare), map[string]map[int32]kgo.EpochOffset{m.w.topic: offsets},
		func(_ *kgo.Client, _ *kmsg.OffsetCommitRequest, response *kmsg.OffsetCommitResponse, err error) {
			switch {
			case err != nil:
				result = err
			case len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1:
				result = errors.New("the commit was not sent")
			default:
				result = kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
			}
		})
	// A commit that has timed out may still be stored, so no refusal counts as an answer.
	if result == nil {
		m.w.history.commits.Answer(m.attempts.Last(), offsets)
	}
	return result
}

func (m *member) fetchCommits(ctx context.Context) error {
	floor := m.w.history.commits.Highest()
	offsets, err := kadm.NewClient(m.client).FetchOffsets(ctx, m.w.topic)
	if errors.Is(err, kerr.GroupIDNotFound) {
		err = nil
	}
	if err = cmp.Or(err, offsets.Error()); err != nil {
		return err
	}
	fetched := map[int32]ledger.Commit{}
	for partition, o := range offsets[m.w.topic] {
		fetched[partition] = ledger.Commit{Offset: o.At, Attempt: o.Metadata}
	}
	m.w.history.commits.Fetched(floor, fetched)
	return nil
}
