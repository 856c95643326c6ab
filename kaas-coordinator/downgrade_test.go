package coordinator_test

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const retiredGroup = "retired"

var retiredSlot = slot.Of(retiredGroup, slot.DefaultCount)

// switchable returns options whose consumer group protocol is enabled until disable is called.
func switchable() (o coordinator.Options, disable func()) {
	var disabled atomic.Bool
	o.Features = func() coordinator.Features { return coordinator.Features{ConsumerGroups: !disabled.Load()} }
	return o, func() { disabled.Store(true) }
}

// joinAndCommit makes a consumer group with one member, which commits offset 7.
func (p *process) joinAndCommit() {
	p.t.Helper()
	joined, err := p.ConsumerHeartbeat(context.Background(), retiredGroup, consumer.Heartbeat{
		MemberID: "member", RebalanceTimeout: time.Minute, Topics: []string{"t"}, Owned: []consumer.TopicPartitions{},
	})
	must.Succeed(p.t, err)
	must.Succeed(p.t, p.commitAs(retiredGroup, group.Identity{MemberID: "member", Generation: joined.Epoch}, commitOf("t", 0, 7)))
}

// consumerRecords counts the records of the consumer group protocol that a replay of the slot
// meets.
func (p *process) consumerRecords() (count int) {
	p.t.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	replay, err := slot.Open(context.Background(), p.taken[retiredSlot], func(r slot.Record, _ int64) error {
		if r.Key.Kind.IsConsumer() {
			count++
		}
		return nil
	}, slot.Options{})
	must.Succeed(p.t, err)
	replay.Close()
	return count
}

func TestRetiringWaitsForMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, disable := switchable()
		p := start(t, prepared(t), o, retiredGroup)
		p.joinAndCommit()
		must.Succeed(t, p.RetireDisabledFeatures(t.Context(), retiredSlot))
		if ids, err := p.ConsumerGroupsInUse(t.Context(), retiredSlot); err != nil || !slices.Equal(ids, []string{retiredGroup}) {
			t.Fatalf("in use while the protocol is enabled: %q, %v", ids, err)
		}
		disable()
		wants(t, p.RetireDisabledFeatures(t.Context(), retiredSlot), coordinator.ErrFeatureInUse)
		time.Sleep(time.Minute)
		must.Succeed(t, p.RetireDisabledFeatures(t.Context(), retiredSlot))
		time.Sleep(time.Hour) // no timer of the group is left to append anything
		if count := p.consumerRecords(); count > 0 {
			t.Errorf("%d records are left", count)
		}
		for _, number := range []int{-1, (retiredSlot + 1) % slot.DefaultCount, slot.DefaultCount} {
			wants(t, p.RetireDisabledFeatures(t.Context(), number), coordinator.ErrNotCoordinator)
		}
	})
}

func TestRetiringWaitsForTheMarkersOfASecondProtocolCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, partitions := transactional()
		var disabled atomic.Bool
		o.Features = func() coordinator.Features { return coordinator.Features{TransactionsV2: !disabled.Load()} }
		p, number := start(t, prepared(t), o, "tx"), slot.Of("tx", slot.DefaultCount)
		producer := p.register("tx")
		must.Succeed(t, p.addV2(producer, partitionOf("t", 0)))
		partitions.setBefore(isUnreachable)
		p.endV2(producer, true)
		disabled.Store(true)
		wants(t, p.RetireDisabledFeatures(t.Context(), number), coordinator.ErrFeatureInUse)
		partitions.setBefore(nil)
		time.Sleep(time.Minute)
		must.Succeed(t, p.RetireDisabledFeatures(t.Context(), number))
	})
}

func TestReplacedLeaderCannotReportASlotRetired(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		filesystem := prepared(t)
		replaced := start(t, filesystem, coordinator.Options{}, retiredGroup)
		enabled, _ := switchable()
		start(t, filesystem, enabled, retiredGroup).joinAndCommit()
		time.Sleep(time.Millisecond)
		wants(t, replaced.RetireDisabledFeatures(t.Context(), retiredSlot), coordinator.ErrNotCoordinator)
	})
}

func TestPowerCutAtEveryCallOfRetiring(t *testing.T) {
	for step, ended := int64(1), false; !ended && !t.Failed(); step++ {
		synctest.Test(t, func(t *testing.T) {
			crash := vfs.NewCrash(64 << 20)
			prepare(t, crash)
			var armed atomic.Bool
			fuse := newFuse(step, errors.New("power cut"))
			o, disable := switchable()
			p := start(t, vfs.NewFault(crash, func(op vfs.Op) error {
				if !armed.Load() {
					return nil
				}
				return fuse.hook(op)
			}), o, retiredGroup)
			p.joinAndCommit()
			disable()
			time.Sleep(time.Minute)
			armed.Store(true)
			retired := p.RetireDisabledFeatures(t.Context(), retiredSlot) == nil
			if ended = !fuse.blown(); ended && !retired {
				t.Error("retiring failed without a power cut")
			}
			cuts := []*vfs.Crash{crash.PowerCut(vfs.SurviveNone), crash.PowerCut(vfs.SurviveAll), crash.PowerCut(vfs.SurviveSeeded(uint64(step)))}
			p.stop()
			for _, after := range cuts {
				next := start(t, after, o, retiredGroup)
				if !retired {
					time.Sleep(time.Minute)
					must.Succeed(t, next.RetireDisabledFeatures(t.Context(), retiredSlot))
				}
				if count, offset := next.consumerRecords(), next.fetch(retiredGroup, at("t", 0)).Offset; count > 0 || offset != 7 {
					t.Errorf("step %d, retired %t: %d records are left, and the offset is %d", step, retired, count, offset)
				}
				next.stop()
			}
		})
	}
}
