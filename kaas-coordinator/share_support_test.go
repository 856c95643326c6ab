package coordinator_test

import (
	"reflect"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
)

// jobs is the share-partition that these tests consume in the group g.
var jobs = share.Partition{Topic: "t", TopicID: idOfTopic("t")}

// withShares enables share groups and consumer groups, with two partitions of the topic t.
func withShares() (o coordinator.Options, disabled *atomic.Bool) {
	o, disabled = withConsumers(partitionCounts{"t": 2})
	o.Features = func() coordinator.Features {
		return coordinator.Features{ConsumerGroups: true, ShareGroups: !disabled.Load()}
	}
	return o, disabled
}

// inShareGroup runs a test on a group with the member a.
func inShareGroup(t *testing.T, test func(t *testing.T, p *process)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		o, _ := withShares()
		p := start(t, prepared(t), o, "g")
		p.joinShare("a")
		test(t, p)
	})
}

// successor takes the slot over.
func (p *process) successor() *process {
	p.t.Helper()
	o, _ := withShares()
	return start(p.t, p.fs, o, "g")
}

func (p *process) shareBeat(member string, epoch int32, topics ...string) (consumer.HeartbeatResult, error) {
	return p.ShareHeartbeat(p.t.Context(), "g", share.Heartbeat{MemberID: member, Epoch: epoch, Topics: topics})
}

func (p *process) joinShare(member string) {
	p.t.Helper()
	must.Succeed(p.t, failureOf(p.shareBeat(member, consumer.JoinEpoch, "t")))
}

func (p *process) leaveShare(member string) {
	p.t.Helper()
	must.Succeed(p.t, failureOf(p.shareBeat(member, consumer.LeaveEpoch)))
}

func failureOf[T any](_ T, err error) error { return err }

func (p *process) loadJobs(leaderEpoch int32, start int64) share.Loaded {
	results, err := p.LoadShares(p.t.Context(), "g", []share.Load{{Partition: jobs, LeaderEpoch: leaderEpoch, Start: start}})
	if err != nil {
		return share.Loaded{Err: err}
	}
	return results[0]
}

// progressTo has two unfinished records.
func progressTo(end int64) share.Progress {
	return share.Progress{End: end, Unfinished: []share.Range{{First: end - 5, Last: end - 4, Deliveries: 1}}}
}

func writeOf(loaded share.Loaded, sequence, end int64) share.Write {
	return share.Write{Partition: jobs, Epoch: loaded.State.Epoch, Sequence: sequence, Progress: progressTo(end)}
}

func (p *process) writeJobs(loaded share.Loaded, sequence, end int64) error {
	results, err := p.WriteShares(p.t.Context(), "g", []share.Write{writeOf(loaded, sequence, end)})
	if err != nil {
		return err
	}
	return results[0]
}

func (p *process) resetJobs(start int64) error {
	return p.ResetShareOffsets(p.t.Context(), "g", map[share.Partition]int64{jobs: start})
}

func (p *process) expectProgress(want ...share.Progress) {
	p.t.Helper()
	offsets, err := p.ShareOffsets(p.t.Context(), "g")
	must.Succeed(p.t, err)
	var got []share.Progress
	for _, o := range offsets {
		got = append(got, o.State.Progress)
	}
	if !reflect.DeepEqual(got, want) {
		p.t.Fatalf("the progress is %+v, want %+v", got, want)
	}
}
