package coordinator_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// The failover comes while x has yet to confirm a revocation, and after the log was trimmed.
func TestConsumersContinueAfterAFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		filesystem := prepared(t)
		options, _ := withConsumers(partitionCounts{"t": 4})
		first := start(t, filesystem, options, "g")
		x, y := &reader{group: "g", id: "x"}, &reader{group: "g", id: "y"}
		x.expect(t, first, 2, 4)
		y.expect(t, first, 3, 0)
		x.expect(t, first, 2, 2)
		large := commitOf("t", 0, 1)
		large.Metadata = strings.Repeat("m", 4000)
		for range 300 {
			must.Succeed(t, first.commitAs("g", x.identity(), large))
		}
		synctest.Wait()
		for _, partition := range first.taken {
			if partition.Offsets().LogStart == 0 {
				t.Fatal("the log was not trimmed")
			}
		}
		second := start(t, filesystem, options, "g")
		y.expect(t, second, 3, 0)
		x.expect(t, second, 3, 2)
		y.expect(t, second, 3, 2)
		expectGroup(t, second, group.Consumer, group.Stable, 2)
	})
}

func TestReplacedCoordinatorAssignsNothing(t *testing.T) {
	for _, id := range []string{"x", "y"} { // x gets its current assignment, y would change the group
		synctest.Test(t, func(t *testing.T) {
			filesystem := prepared(t)
			options, _ := withConsumers(partitionCounts{"t": 4})
			first := start(t, filesystem, options, "g")
			(&reader{group: "g", id: "x"}).expect(t, first, 2, 4)
			start(t, filesystem, options, "g")
			time.Sleep(time.Millisecond) // no check before counts
			wants(t, (&reader{group: "g", id: id}).beat(t.Context(), first), coordinator.ErrNotCoordinator)
		})
	}
}

func TestUnknownTopicIsRevokedOnlyOnceItsDeletionIsConfirmed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		filesystem := prepared(t)
		options, _ := withConsumers(partitionCounts{"t": 4})
		x := &reader{group: "g", id: "x"}
		x.expect(t, start(t, filesystem, options, "g"), 2, 4)
		var asked atomic.Int32
		behind, _ := withConsumers(nil)
		behind.TopicGone = func(context.Context, uuid.UUID) (bool, error) {
			if asked.Add(1) == 1 {
				return true, errors.New("no active controller")
			}
			return asked.Load() == 3, nil
		}
		second := start(t, filesystem, behind, "g")
		for range 3 {
			x.expect(t, second, 2, 4)
			time.Sleep(5 * time.Second)
		}
		x.expect(t, second, 2, 0)
	})
}

func TestRegexIsResolvedInTheBackground(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		options, _ := withConsumers(partitionCounts{"t": 4, "t2": 1, "u": 2})
		p := start(t, prepared(t), options, "g")
		x := &reader{group: "g", id: "x", regex: "t.*"}
		x.expect(t, p, 1, 0)
		synctest.Wait()
		x.expect(t, p, 2, 5)
	})
}

func TestConsumersOnAFullVolume(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		filesystem := vfs.NewMem(16 << 20)
		volume, err := storage.OpenVolume(filesystem, storage.VolumeOptions{ClusterID: "c", ID: "v", Reserve: 1 << 20})
		must.Succeed(t, err)
		prepare(t, filesystem)
		options, _ := withConsumers(partitionCounts{"t": 4})
		p := beginOn(t, filesystem, volume, options, "g")
		synctest.Wait()
		_, err = classicReader(t.Context(), p, "g")
		must.Succeed(t, err)
		x := &reader{group: "g", id: "x"}
		whileFull := func(do func()) {
			free := fill(t, filesystem)
			must.Succeed(t, volume.Refresh())
			do()
			free()
			must.Succeed(t, volume.Refresh())
		}
		whileFull(func() { wants(t, x.beat(t.Context(), p), group.ErrNotAvailable) })
		expectGroup(t, p, group.Classic, group.Stable, 1)
		must.Succeed(t, x.beat(t.Context(), p))
		whileFull(func() {
			wants(t, x.leave(t.Context(), p), group.ErrNotAvailable)
			time.Sleep(time.Minute)
			expectGroup(t, p, group.Consumer, group.Reconciling, 2)
		})
		time.Sleep(2 * time.Second)
		expectGroup(t, p, group.Consumer, group.Empty, 0)
	})
}

func TestOffsetsOfAConsumerGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := t.Context()
		options, _ := withConsumers(partitionCounts{"t": 4})
		options.Offsets = coordinator.OffsetConfig{Retention: 20 * time.Second, CheckInterval: time.Second}
		p := start(t, prepared(t), options, "g")
		x := &reader{group: "g", id: "x"}
		x.expect(t, p, 2, 4)
		must.Succeed(t, p.commitAs("g", x.identity(), commitOf("t", 0, 7)))
		must.Succeed(t, p.commitAs("g", x.identity(), commitOf("u", 0, 7)))
		stale := group.Identity{MemberID: "x", Generation: 1}
		wants(t, p.commitAs("g", stale, commitOf("t", 0, 1)), consumer.ErrStaleEpoch)
		_, err := p.Commit(ctx, "g", coordinator.CommitRequest{Identity: x.identity(), ClassicOnly: true})
		wants(t, err, consumer.ErrCommitVersion)
		_, err = p.Fetch(ctx, "g", coordinator.FetchRequest{Member: &stale})
		wants(t, err, consumer.ErrStaleEpoch)
		results, err := p.DeleteOffsets(ctx, "g", []offset.Partition{at("t", 0)})
		must.Succeed(t, err)
		wants(t, results[0], coordinator.ErrSubscribed)
		wants(t, p.Delete(ctx, "g"), coordinator.ErrNonEmptyGroup)

		time.Sleep(30 * time.Second)
		must.Succeed(t, x.leave(ctx, p))
		time.Sleep(19 * time.Second) // the retention of t counts from here
		if subscribed, other := p.fetch("g", at("t", 0)).Offset, p.fetch("g", at("u", 0)).Offset; subscribed != 7 || other != -1 {
			t.Errorf("offsets are %d and %d", subscribed, other)
		}
		time.Sleep(3 * time.Second)
		_, err = p.DescribeConsumers(ctx, "g")
		wants(t, err, coordinator.ErrGroupNotFound)
	})
}

func TestMigrationKeepsMembersAndOffsets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, filesystem := t.Context(), prepared(t)
		options, _ := withConsumers(partitionCounts{"t": 2})
		p := start(t, filesystem, options, "g")
		classic, err := classicReader(ctx, p, "g")
		must.Succeed(t, err)
		x := &reader{group: "g", id: "x"}
		x.expect(t, p, 2, 1)
		must.Succeed(t, p.commitAs("g", classic, commitOf("t", 0, 7)))

		p = start(t, filesystem, options, "g")
		wants(t, p.Heartbeat(ctx, "g", classic), group.ErrRebalancing)
		again := joining("")
		again.MemberID = classic.MemberID
		joined, err := p.Join(ctx, "g", again)
		must.Succeed(t, err)
		classic.Generation = joined.Generation
		_, err = p.Sync(ctx, "g", group.SyncRequest{Identity: classic})
		must.Succeed(t, err)
		expectGroup(t, p, group.Consumer, group.Stable, 2)
		must.Succeed(t, x.leave(ctx, p))
		expectGroup(t, p, group.Classic, group.PreparingRebalance, 1)

		// The next coordinator starts the rebalance, too.
		p = start(t, filesystem, options, "g")
		wants(t, p.Heartbeat(ctx, "g", classic), group.ErrRebalancing)
		if got := p.fetch("g", at("t", 0)).Offset; got != 7 {
			t.Errorf("offset is %d", got)
		}
	})
}

func TestDisabledProtocolLetsSessionsExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		options, disabled := withConsumers(partitionCounts{"t": 4})
		p := start(t, prepared(t), options, "g")
		x := &reader{group: "g", id: "x"}
		x.expect(t, p, 2, 4)
		disabled.Store(true)
		wants(t, x.beat(t.Context(), p), coordinator.ErrFeatureDisabled)
		time.Sleep(46 * time.Second)
		expectGroup(t, p, group.Consumer, group.Empty, 0)
		p.lone("g", "")
		expectGroup(t, p, group.Classic, group.Stable, 1)
	})
}

func TestLargeConsumerGroupsShareTheBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		options, _ := withConsumers(partitionCounts{"t": 2000})
		options.Groups = group.DefaultConfig()
		options.Groups.Room = group.NewRoom(400_000)
		p := begin(t, prepared(t), options, everySlot()...)
		synctest.Wait()
		x, y := &reader{group: "g", id: "x"}, &reader{group: "h", id: "y"}
		x.expect(t, p, 2, 2000)
		wants(t, y.beat(t.Context(), p), group.ErrNotAvailable)
		must.Succeed(t, x.leave(t.Context(), p))
		y.expect(t, p, 2, 2000)
		p.stop()
		if used := options.Groups.Room.Used(); used != 0 {
			t.Errorf("%d bytes stay counted", used)
		}
	})
}

// Each record repeats the group id, so removing these members is one batch larger than a segment.
func TestEventLargerThanASegment(t *testing.T) {
	if testtier.Short() {
		t.Skip("writes 40 MB")
	}
	synctest.Test(t, func(t *testing.T) {
		id, filesystem := strings.Repeat("g", 32<<10-1), vfs.NewMem(256<<20)
		prepare(t, filesystem)
		options, _ := withConsumers(nil)
		p := start(t, filesystem, options, id)
		for i := range 270 {
			must.Succeed(t, (&reader{group: id, id: fmt.Sprint(i)}).beat(t.Context(), p))
		}
		time.Sleep(46 * time.Second)
		expectGroup(t, start(t, filesystem, options, id), group.Consumer, group.Empty, 0)
	})
}

// BenchmarkConsumerRebalance lets one member leave and join a group of 1,000 on 10,000 partitions.
// Each iteration is two target assignments, and three heartbeats of every member.
func BenchmarkConsumerRebalance(b *testing.B) {
	options, _ := withConsumers(partitionCounts{"t": 10_000})
	p := begin(b, prepared(b), options, "g")
	for p.Status("g") != nil {
		time.Sleep(time.Millisecond)
	}
	readers := make([]*reader, 1000)
	for i := range readers {
		readers[i] = &reader{group: "g", id: fmt.Sprint(i)}
	}
	rounds := func(n int) {
		for i := range n * len(readers) {
			must.Succeed(b, readers[i%len(readers)].beat(b.Context(), p))
		}
	}
	rounds(4)
	b.ReportAllocs()
	for b.Loop() {
		must.Succeed(b, readers[0].leave(b.Context(), p))
		must.Succeed(b, readers[1].beat(b.Context(), p))
		readers[0].epoch, readers[0].owned = 0, nil
		rounds(3)
	}
	if d, err := p.DescribeConsumers(b.Context(), "g"); err != nil || d.State != group.Stable {
		b.Fatal(d.State, err)
	}
}
