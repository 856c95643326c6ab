package enginetest_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/remote/remotetest"
	"github.com/kaas-rs/kaas/kaas-storage/storagetest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// tiered is a partition with one batch in each file, of which local retention keeps the last.
type tiered struct {
	follower

	store                *remotetest.Fault
	requests, downloaded atomic.Int64
	disowned             atomic.Bool
	cacheBytes           int64
	deleteDelay          time.Duration
	logger               zerolog.Logger
	machines             int
	log                  []batch.Batch
}

func newTiered(t *testing.T) *tiered {
	f := &tiered{follower: follower{t: t, server: newJournalServer()}}
	f.store = remotetest.NewFault(remote.NewFS(vfs.NewMem(0)), func(_ context.Context, op remotetest.Op) error {
		if !op.After {
			f.requests.Add(1)
		} else if op.Kind == remotetest.Get {
			f.downloaded.Add(int64(len(op.Data)))
		}
		return nil
	})
	c := storage.DefaultLogConfig()
	c.SegmentBytes, c.VerifyTransactions, c.Remote.Enabled, c.Remote.LocalRetentionBytes = 14, false, true, 0
	f.options.Config = c
	f.restart()
	f.create("p", storage.InitPartition)
	return f
}

func (f *tiered) restart() {
	f.machines++
	f.broker = newJournalBroker(f.t, f.server, fmt.Sprint("m", f.machines), storage.Options{
		Logger: f.logger, CompactionMemory: 1 << 10, Remote: storage.RemoteOptions{
			Store: f.store, TaskInterval: -1, CacheBytes: f.cacheBytes, Owner: func() bool { return !f.disowned.Load() },
			DeleteDelay: f.deleteDelay,
		},
	})
	f.options.Volume = f.broker.volume
}

func (f *tiered) create(path string, prepare func(vfs.Dir, storage.Epoch) error) {
	f.options.Path, f.options.RemotePrefix = path, path+"/"
	must.Succeed(f.t, f.broker.fs.MkdirAll(path))
	must.Succeed(f.t, prepare(f.dir(), mirrorFloor))
	f.take()
}

func (f *tiered) take() {
	f.t.Helper()
	var err error
	f.Partition, err = f.broker.engine.Take(f.t.Context(), f.broker.open(f.options.Path), f.options)
	must.Succeed(f.t, err)
	synctest.Wait()
}

func (f *tiered) set(change func(*storage.Config)) {
	change(&f.options.Config)
	f.SetConfig(f.options.Config)
}

func (f *tiered) add(b batch.Batch) {
	storagetest.Append(f.t, f.Partition, b)
	f.log = append(f.log, b)
}

func (f *tiered) tier() {
	f.t.Helper()
	must.Succeed(f.t, f.Tier(f.t.Context()))
	synctest.Wait()
}

// upload makes a remote segment of one record for each timestamp.
func (f *tiered) upload(timestamps ...int64) {
	f.t.Helper()
	for _, timestamp := range timestamps {
		f.add(storagetest.Stamped(f.t, timestamp))
		f.tier()
	}
}

func (f *tiered) objects() []logtool.RemoteSegment {
	segments, err := logtool.ListRemoteSegments(f.t.Context(), f.store, f.options.RemotePrefix)
	must.Succeed(f.t, err)
	return segments
}

func (f *tiered) is(want string, got ...any) {
	f.t.Helper()
	if text := fmt.Sprint(got...); text != want {
		f.t.Fatalf("got %s, want %s", text, want)
	}
}

// has compares the log start, the local start, the tiered end and the number of objects.
func (f *tiered) has(want string) {
	f.t.Helper()
	f.is(want, f.Offsets().LogStart, f.Tiers().LocalStart, f.Tiers().TieredEnd, len(f.objects()))
}

func (f *tiered) section(offset int64) (*storage.Section, error) {
	return f.ReadWait(f.t.Context(), offset, storage.ReadOptions{AtLeastOneBatch: true, Committed: true})
}
