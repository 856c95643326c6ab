package ownership_test

import (
	"bytes"
	"context"
	"io/fs"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// afterMove is a process on volumes where a topic of one record has moved to "bulk", and nothing is
// left where it was. It returns the topic as it was in the catalog before and afterwards.
func afterMove(t *testing.T) (b *bench, before, after *catalog.Topic) {
	t.Helper()
	first := newBench(t, nil)
	record := func(ctx context.Context, led active.Led) error { return first.record(ctx, led) }
	first.manage(ownership.Options{Arrived: record}, func(*bench) {}, func(b *bench) {
		before = b.publish("t", 1)
		must.Succeed(t, write(t, b.led(before, 0)))
		b.send(before, "bulk")
		b.location(before)
		if places := b.places(before); !slices.Equal(places, []string{"bulk:1"}) {
			t.Fatalf("directories %v", places)
		}
		after, _ = b.catalog.Snapshot().ByID(before.ID)
	})
	return newBench(t, first), before, after
}

// The partition moves, and comes back to a broker that was frozen at the beginning of a takeover.
// Meanwhile a controller that was frozen when it made the partition has made its first directory
// anew. That must not become an empty log.
func TestTakeoverThatBeganBeforeTheMove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, before, after := afterMove(t)
		must.Succeed(t, topicdir.Create(t.Context(), b.volume, dirs(before), 0, 0))
		reached, proceed := make(chan struct{}), make(chan struct{})
		var once sync.Once
		b.onFile(func(op vfs.Op) error {
			if _, begins := claims(op); begins {
				once.Do(func() {
					close(reached)
					<-proceed
				})
			}
			return nil
		})
		b.manage(ownership.Options{}, func(b *bench) { b.catalog.Update([]*catalog.Topic{before}, nil) }, func(b *bench) {
			<-reached
			b.catalog.Update([]*catalog.Topic{after}, nil)
			close(proceed)
			b.led(after, 0)
			must.Succeed(t, b.readable(after, 1))
		})
	})
}

// An assignment that was restored from a backup names a directory that the partition has left.
func TestPartitionIsFoundWithAnOldAssignment(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, before, _ := afterMove(t)
		record := func(ctx context.Context, led active.Led) error { return b.record(ctx, led) }
		b.manage(ownership.Options{Arrived: record}, func(b *bench) { b.catalog.Update([]*catalog.Topic{before}, nil) }, func(b *bench) {
			b.led(before, 0)
			must.Succeed(t, b.readable(before, 1))
			synctest.Wait()
			topic, _ := b.catalog.Snapshot().ByID(before.ID)
			if location := topic.Location(0); location != (assignment.Location{Volume: "bulk", Copy: 1}) {
				t.Errorf("recorded in %v", location)
			}
		})
	})
}

// The old directory goes as soon as the controller has the move, which another broker may learn later.
// That is no reason to warn of a lost partition.
func TestMoveThatTheCatalogLacksIsNotSearched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, before, after := afterMove(t)
		var logged bytes.Buffer
		o := ownership.Options{Logger: zerolog.New(zerolog.SyncWriter(&logged)).Level(zerolog.WarnLevel), CheckAssigned: func() error {
			b.catalog.Update([]*catalog.Topic{after}, nil)
			return nil
		}}
		b.manage(o, func(b *bench) { b.catalog.Update([]*catalog.Topic{before}, nil) }, func(b *bench) {
			b.led(before, 0)
			must.Succeed(t, b.readable(after, 1))
		})
		if logged.Len() > 0 {
			t.Error(logged.String())
		}
	})
}

// An offline volume, of which the error may say that there is no such directory, is no reason to
// look for its partitions elsewhere again and again.
func TestPartitionOfAnOfflineVolumeIsNotSearched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, _, after := afterMove(t)
		b.pool.Replace("bulk", nil, fs.ErrNotExist)
		var calls atomic.Int64
		b.others["fast"].onFile(func(vfs.Op) error {
			calls.Add(1)
			return nil
		})
		b.manage(ownership.Options{}, func(b *bench) { b.catalog.Update([]*catalog.Topic{after}, nil) }, func(b *bench) {
			time.Sleep(time.Minute)
			b.expect(after, 0, volumes.ErrOffline)
			if n := calls.Load(); n > 0 {
				t.Errorf("%d file calls on another volume", n)
			}
		})
	})
}
