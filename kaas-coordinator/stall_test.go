package coordinator_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func TestCommitTimeout(t *testing.T) {
	for name, request := range map[string]func(*process) error{
		"commit": func(p *process) error { return p.commit("g", commitOf("t", 0, 1)) },
		"transactional commit": func(p *process) error {
			r := coordinator.StageRequest{Identity: standalone(), Offsets: []coordinator.CommitOffset{commitOf("t", 0, 1)}}
			return failureOf(p.StageOffsets(p.t.Context(), "g", r))
		},
		"consumer heartbeat": func(p *process) error {
			return failureOf(p.ConsumerHeartbeat(p.t.Context(), "g", (&reader{id: "a"}).heartbeat()))
		},
		"share heartbeat": func(p *process) error { return failureOf(p.shareBeat("a", consumer.JoinEpoch, "t")) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var volume gate
				defer volume.open()
				o, _ := withShares()
				o.Offsets.CommitTimeout, o.Transactions.SkipVerification = 5*time.Second, true
				p := start(t, faultfs.NewFault(prepared(t), volume.hook), o, "g")
				volume.shut()
				began := time.Now()
				wants(t, request(p), group.ErrNotAvailable)
				wants(t, request(p), group.ErrNotAvailable)
				wants(t, p.Heartbeat(t.Context(), "g", standalone()), group.ErrNotAvailable)
				if took := time.Since(began); took != o.Offsets.CommitTimeout {
					t.Errorf("three requests took %v of virtual time", took)
				}
				volume.open()
				synctest.Wait()
				must.Succeed(t, request(p))
			})
		})
	}
}

// handedSlots is a Source whose takeovers of the group g's slot the test makes.
type handedSlots chan *storage.Partition

func (h handedSlots) Acquire(ctx context.Context, number int) (*storage.Partition, error) {
	if number != slot.Of("g", slot.DefaultCount) {
		h = nil
	}
	select {
	case p := <-h:
		return p, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// failTakeover uses up an epoch of a slot without leading it.
func (p *process) failTakeover(number int) {
	dir, err := p.fs.OpenDir("__coordinator/" + slot.DirName(number))
	must.Succeed(p.t, err)
	_, err = p.engine.Take(p.t.Context(), dir, storage.TakeOptions{
		Volume: p.volume, Config: slot.Config(), StillAssigned: func() error { return context.Canceled },
	})
	wants(p.t, err, context.Canceled)
}

func TestOutageCountsAgainstClassicSessions(t *testing.T) {
	for name, test := range map[string]struct {
		stall, rebalance     time.Duration
		otherLeader, returns bool
		failedTakeover       bool
		reported             time.Duration // by Options.Outage
	}{
		"longer than the session":     {stall: 90 * time.Second, rebalance: 4 * time.Second},
		"shorter than the session":    {stall: 35 * time.Second, rebalance: 10 * time.Second},
		"the member returns":          {stall: 90 * time.Second, rebalance: 45 * time.Second, returns: true},
		"another leader in between":   {stall: 90 * time.Second, rebalance: 45 * time.Second, otherLeader: true},
		"another leader has stalled":  {stall: 90 * time.Second, rebalance: 15 * time.Second, otherLeader: true, reported: 30 * time.Second},
		"another leader has answered": {stall: 90 * time.Second, rebalance: 45 * time.Second, otherLeader: true, reported: 3 * time.Second},
		"a takeover fails first":      {stall: 90 * time.Second, rebalance: 4 * time.Second, failedTakeover: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var volume gate
				defer volume.open()
				owner, source := begin(t, faultfs.NewFault(prepared(t), volume.hook), coordinator.Options{}), make(handedSlots)
				take := func() *storage.Partition {
					taken, err := owner.take(t.Context(), slot.Of("g", slot.DefaultCount))
					must.Succeed(t, err)
					return taken
				}
				o := coordinator.Options{Source: source, Offsets: coordinator.OffsetConfig{CommitTimeout: 2 * time.Second}}
				o.Outage = func(context.Context, int, int32) time.Duration { return test.reported }
				p := &process{t: t, Coordinator: coordinator.New(o)}
				go p.Run(t.Context())
				source <- take()
				synctest.Wait()
				join := joining("")
				join.SessionTimeout, join.RebalanceTimeout = 45*time.Second, 5*time.Minute
				member := p.loneWith("g", join)

				volume.shut()
				over := time.After(test.stall)
				time.Sleep(2 * time.Second)
				wants(t, p.Heartbeat(t.Context(), "g", member), group.ErrNotAvailable)
				<-over
				volume.open()
				if synctest.Wait(); test.otherLeader {
					take()
				}
				if test.failedTakeover {
					owner.failTakeover(slot.Of("g", slot.DefaultCount))
				}
				source <- take()
				synctest.Wait()
				must.Succeed(t, p.commitAs("g", member, commitOf("t", 0, 1))) // a late retry
				if test.returns {
					must.Succeed(t, p.Heartbeat(t.Context(), "g", member))
				}
				began := time.Now()
				p.loneWith("g", join)
				if took := time.Since(began); took != test.rebalance {
					t.Errorf("a new member waited for %v of virtual time, want %v", took, test.rebalance)
				}
			})
		})
	}
}
