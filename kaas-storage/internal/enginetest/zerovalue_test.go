package enginetest_test

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// literalConfig sets every limit, and none of them is reached within a day.
func literalConfig(compact bool) storage.Config {
	const week = 7 * 24 * time.Hour
	return storage.Config{
		SegmentBytes: 64 << 20, SegmentAge: week, IndexInterval: 100, RetentionAge: week, RetentionBytes: 1 << 30,
		Delete: true, Compact: compact, FlushMessages: 2, FlushInterval: time.Second, ProducerExpiry: week,
		MinCleanableDirtyRatio: 0.1, MinCompactionLag: time.Second, MaxCompactionLag: week, DeleteRetention: week,
		Remote: storage.RemoteConfig{Enabled: !compact, LocalRetentionAge: week, LocalRetentionBytes: 1 << 30},
	}
}

// fillAndWait appends 20 tombstones with distinct keys, and lets all background work run.
func fillAndWait(t *testing.T, log *storage.Log) {
	t.Helper()
	for i := range 20 {
		_, err := log.Append(t.Context(), storage.Record{Key: fmt.Append(nil, i)})
		must.Succeed(t, err)
		time.Sleep(time.Millisecond)
	}
	time.Sleep(6 * time.Minute)
}

func expectAllRecords(t *testing.T, log *storage.Log) {
	t.Helper()
	count := 0
	for _, err := range log.Read(0) {
		must.Succeed(t, err)
		count++
	}
	if local := log.Partition().Tiers().LocalStart; count != 20 || local != 0 {
		t.Errorf("%d of 20 records are left, and the local ones begin at %d", count, local)
	}
}

func TestZeroOptionsKeepEveryRecord(t *testing.T) {
	type options struct {
		Volume storage.VolumeOptions
		Engine storage.Options
		Config storage.Config
	}
	refused := []string{"Engine", "Engine.Remote", "Engine.Remote.Store"} // Config.Remote needs a store
	eachField(t, func(t *testing.T, field string, leaveOut func(*options)) {
		synctest.Test(t, func(t *testing.T) {
			o := options{
				Volume: storage.VolumeOptions{ClusterID: "c", ID: "v", Reserve: 1 << 10, Slots: 8, MinFree: 1 << 10, MinFreePercent: 1},
				Engine: storage.Options{
					IODeadline: time.Minute, RetentionInterval: time.Minute, IdleAfter: time.Second, MaxProducers: 10,
					CheckpointAfter: time.Minute, MaxOpenPartitions: 1, CommitInterval: time.Millisecond, TailCacheBytes: 1 << 10,
					CompactionInterval: time.Minute, CompactionMemory: 1 << 10,
					Journal: storage.JournalOptions{MaxBytes: 1 << 20, FileBytes: 1 << 16, MaxGroupBytes: 1 << 10, Always: true},
					Remote: storage.RemoteOptions{
						Store: remote.NewFS(vfs.NewMem(0)), Owner: func() bool { return true },
						Verify: func(context.Context) error { return nil }, CacheBytes: 1 << 20, TaskInterval: time.Minute,
						Copiers: 1, CopyBytesPerSecond: 1 << 20, CopyMaxAge: time.Minute,
					},
				},
				Config: literalConfig(false),
			}
			leaveOut(&o)
			volume, err := storage.OpenVolume(vfs.NewMem(0), o.Volume)
			must.Succeed(t, err)
			engine, err := storage.NewEngine(o.Engine)
			must.Succeed(t, err)
			defer engine.Close()
			open := func() (*storage.Log, error) {
				return engine.OpenLog(t.Context(), volume, "log", storage.WithConfig(o.Config), storage.WithJournal(), storage.WithRemotePrefix("log/"))
			}
			log, err := open()
			if (err != nil) != slices.Contains(refused, field) {
				t.Fatalf("open: %v", err)
			} else if err != nil {
				return
			}
			fillAndWait(t, log)
			log, err = open()
			must.Succeed(t, err)
			expectAllRecords(t, log)
		})
	})
}

func TestSetConfigDefaultsALiteral(t *testing.T) {
	eachField(t, func(t *testing.T, _ string, leaveOut func(*storage.Config)) {
		synctest.Test(t, func(t *testing.T) {
			log, err := storage.OpenLog(t.Context(), vfs.NewMem(0), "log", storage.WithOptions(storage.Options{CompactionMemory: 1 << 10}))
			must.Succeed(t, err)
			defer log.Close(t.Context())
			c := literalConfig(true)
			c.SegmentBytes = 200 // only closed segments are compacted
			leaveOut(&c)
			log.Partition().SetConfig(c)
			fillAndWait(t, log)
			expectAllRecords(t, log)
		})
	})
}

func TestTakeAndMoveZeroOptions(t *testing.T) {
	type options struct {
		Take storage.TakeOptions
		Move storage.MoveOptions
	}
	refused := []string{"Move", "Move.Volume", "Move.Dir"}
	eachField(t, func(t *testing.T, field string, leaveOut func(*options)) {
		synctest.Test(t, func(t *testing.T) {
			memory := vfs.NewMem(0)
			b := newBench(t, memory, storage.Options{})
			other, err := openOther(memory)
			must.Succeed(t, err)
			target, err := makeCopy(memory, 1)
			must.Succeed(t, err)
			o := options{
				Take: storage.TakeOptions{
					Label: "p", MinEpoch: 1, Path: "p", Config: literalConfig(false),
					StillAssigned: func() error { return nil }, Ended: func(error) {},
				},
				Move: storage.MoveOptions{Volume: other, Dir: target, BytesPerSecond: 1 << 20, Progress: func(int64, int64) {}},
			}
			leaveOut(&o)
			_, err = b.engine.PlanRepair(t.Context(), b.dir(), o.Take)
			must.Succeed(t, err)
			p, err := b.engine.Take(t.Context(), b.dir(), o.Take)
			must.Succeed(t, err)
			appendDurable(t, p, records(t, "a", 3, time.Now().UnixMilli()))
			time.Sleep(6 * time.Minute)
			if offsets := p.Offsets(); offsets.LogStart != 0 {
				t.Errorf("records were deleted: %+v", offsets)
			}
			if err := p.Move(t.Context(), o.Move); (err != nil) != slices.Contains(refused, field) {
				t.Errorf("move: %v", err)
			}
		})
	})
}

func TestRemoteRestoreZeroOptions(t *testing.T) {
	eachField(t, func(t *testing.T, field string, leaveOut func(*logtool.RemoteRestoreOptions)) {
		b := newBench(t, vfs.NewMem(0), storage.Options{})
		p := b.take()
		appendDurable(t, p, records(t, "a", 3, 1000))
		must.Succeed(t, p.Handover(t.Context()))
		o := logtool.RemoteRestoreOptions{Store: remote.NewFS(vfs.NewMem(0)), Prefix: "p/", LogEnd: 3, Rebuild: true}
		leaveOut(&o)
		plan, err := logtool.PlanRemoteRestore(t.Context(), b.dir(), o)
		if (err != nil) != slices.Contains([]string{"Store", "Prefix", "LogEnd"}, field) || err == nil && plan.LogStart != 0 {
			t.Errorf("%+v, %v", plan, err)
		}
	})
}

func TestClusterDirZeroOptions(t *testing.T) {
	eachField(t, func(t *testing.T, _ string, leaveOut func(*clusterdir.Options)) {
		o := clusterdir.Options{Path: "cluster", ClusterID: "S3ZhbGl0eSBjbHVzdGVyIQ", Level: clusterdir.BaseLevel, CheckInterval: time.Second}
		leaveOut(&o)
		dir, err := clusterdir.Open(t.Context(), vfs.NewMem(0), o)
		must.Succeed(t, err)
		defer dir.Close()
		_, err = dir.Claim(t.Context())
		must.Succeed(t, err)
	})
}

func TestBackoffWithoutMaxWaits(t *testing.T) {
	b := retry.Backoff{Initial: time.Second}
	if first, second := b.Next(), b.Next(); first != time.Second || second != time.Second {
		t.Errorf("delays %v and %v", first, second)
	}
}

// eachField runs test for each exported field of T, including nested ones, and once for none.
// leaveOut sets that field to its zero value.
func eachField[T any](t *testing.T, test func(t *testing.T, field string, leaveOut func(*T))) {
	t.Run("complete", func(t *testing.T) { test(t, "", func(*T) {}) })
	var visit func(prefix string, parent []int, of reflect.Type)
	visit = func(prefix string, parent []int, of reflect.Type) {
		for f := range of.Fields() {
			if !f.IsExported() {
				continue
			}
			name, index := prefix+f.Name, slices.Concat(parent, f.Index)
			t.Run(name, func(t *testing.T) {
				test(t, name, func(o *T) { reflect.ValueOf(o).Elem().FieldByIndex(index).SetZero() })
			})
			if f.Type.Kind() == reflect.Struct {
				visit(name+".", index, f.Type)
			}
		}
	}
	visit("", nil, reflect.TypeFor[T]())
}
