package enginetest_test

import (
	"context"
	"errors"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/storagecheck"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// canceledScene has a compactable log with an open transaction, a topic and a cluster directory.
type canceledScene struct {
	t       *testing.T
	disk    vfs.FS
	volume  *storage.Volume
	engine  *storage.Engine
	log     *storage.Log
	p       *storage.Partition
	cluster *clusterdir.Dir
	topic   topicdir.Topic
}

func (s *canceledScene) dir(path string) vfs.Dir {
	dir, err := s.disk.OpenDir(path)
	must.Succeed(s.t, err)
	s.t.Cleanup(func() { dir.Close() })
	return dir
}

func newCanceledScene(t *testing.T, disk vfs.FS) *canceledScene {
	s := &canceledScene{t: t, disk: disk, topic: topicdir.Topic{Name: "t", ID: uuid.UUID{1}, Partitions: 1}}
	var err error
	s.volume, err = storage.OpenVolume(disk, storage.VolumeOptions{ClusterID: "c", ID: "v"})
	must.Succeed(t, err)
	s.engine, err = storage.NewEngine(storage.Options{})
	must.Succeed(t, err)
	t.Cleanup(func() { s.engine.Close() })
	s.log, err = s.engine.OpenLog(t.Context(), s.volume, "log", storage.WithConfig(storage.Config{SegmentBytes: 14}), storage.WithCompaction())
	must.Succeed(t, err)
	for range 3 {
		_, err = s.log.Append(t.Context(), storage.Record{Key: []byte("k")})
		must.Succeed(t, err)
	}
	s.p = s.log.Partition()
	must.Succeed(t, sendTransactional(t, s.p, 1, 0).WaitDurable(t.Context()))
	s.cluster, err = clusterdir.Open(t.Context(), disk, clusterdir.Options{Path: "cluster"})
	must.Succeed(t, err)
	t.Cleanup(func() { s.cluster.Close() })
	must.Succeed(t, errors.Join(disk.MkdirAll("empty"), topicdir.Create(t.Context(), s.volume, s.topic, 0, 0)))
	return s
}

func TestCanceledContextChangesNoFile(t *testing.T) {
	type scene = *canceledScene
	second := func(_ any, err error) error { return err }
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for name, call := range map[string]func(scene) error{
		"OpenLog":        func(s scene) error { return second(storage.OpenLog(ctx, s.disk, "new")) },
		"Engine.OpenLog": func(s scene) error { return second(s.engine.OpenLog(ctx, s.volume, "log")) },
		"WithJournal":    func(s scene) error { return second(s.engine.OpenLog(ctx, s.volume, "new", storage.WithJournal())) },
		"Append":         func(s scene) error { return second(s.log.Append(ctx, storage.Record{Key: []byte("k")})) },
		"AppendAt":       func(s scene) error { return s.log.AppendAt(ctx, 0, storage.Record{Key: []byte("k")}) },
		"Sync":           func(s scene) error { return s.log.Sync(ctx) },
		"Get":            func(s scene) error { return second(s.log.Get(ctx, 0)) },
		"WithLock":       func(s scene) error { return second(storage.OpenLog(ctx, s.disk, "new", storage.WithLock())) },
		"Trim":           func(s scene) error { return s.log.Trim(ctx, 1) },
		"Snapshot":       func(s scene) error { return s.log.Snapshot(ctx, "snapshots/a") },
		"Close":          func(s scene) error { return s.log.Close(ctx) },
		"Take":           func(s scene) error { return second(s.engine.Take(ctx, s.dir("log"), storage.TakeOptions{})) },
		"Compact":        func(s scene) error { return s.p.Compact(ctx) },
		"Tier":           func(s scene) error { return s.p.Tier(ctx) },
		"Detach":         func(s scene) error { return s.p.Detach(ctx) },
		"Unbind":         func(s scene) error { return s.p.Unbind(ctx) },
		"SealMirror":     func(s scene) error { return s.p.SealMirror(ctx) },
		"ResetMirror":    func(s scene) error { return s.p.ResetMirror(ctx, 9) },
		"FollowLogStart": func(s scene) error { return s.p.FollowLogStart(ctx, 1) },
		"Move":           func(s scene) error { return s.p.Move(ctx, storage.MoveOptions{Volume: s.volume, Dir: s.dir("empty")}) },
		"SettleTransactions": func(s scene) error {
			return s.p.SettleTransactions(ctx, func(storage.ProducerState) bool { return true }, nil)
		},
		"DisableJournal":   func(s scene) error { return s.engine.DisableJournal(ctx) },
		"SweepJournals":    func(s scene) error { return second(s.engine.SweepJournals(ctx, s.volume, "", nil)) },
		"DestroyPartition": func(s scene) error { return storage.DestroyPartition(ctx, s.dir("."), "log") },
		"topicdir.Create": func(s scene) error {
			return topicdir.Create(ctx, s.volume, topicdir.Topic{Name: "u", Partitions: 1}, 0, 0)
		},
		"topicdir.Delete":      func(s scene) error { return topicdir.Delete(ctx, s.volume, s.topic, nil) },
		"topicdir.DropRecords": func(s scene) error { return topicdir.DropRecords(ctx, s.volume, s.topic) },
		"topicdir.DestroyCopy": func(s scene) error { return topicdir.DestroyCopy(ctx, s.volume, s.topic, topicdir.Copy{}) },
		"clusterdir.Open":      func(s scene) error { return second(clusterdir.Open(ctx, s.disk, clusterdir.Options{Path: "new"})) },
		"clusterdir.Claim":     func(s scene) error { return second(s.cluster.Claim(ctx)) },
		"clusterdir.FenceLog":  func(s scene) error { return clusterdir.FenceLog(ctx, s.dir("log")) },
		"clusterdir.Move":      func(s scene) error { return clusterdir.Move(ctx, s.dir("cluster"), s.dir("empty")) },
		"MeasureLinks":         func(s scene) error { return second(storagecheck.MeasureLinks(ctx, s.disk, s.dir("empty"), 1<<30)) },
		"storagecheck.Run": func(s scene) error {
			return storagecheck.Run(ctx, storagecheck.Options{Dir: s.t.TempDir()}, io.Discard, io.Discard)
		},
	} {
		inBubble(t, name, func(t *testing.T) {
			var watching atomic.Bool
			s := newCanceledScene(t, faultfs.NewFault(vfs.NewMem(0), func(op vfs.Op) error {
				if watching.Load() && op.Kind.Mutating() && !op.After {
					t.Errorf("it calls %v", op)
				}
				return nil
			}))
			synctest.Wait()
			watching.Store(true)
			for try := range 20 { // a select chooses at random
				if err := call(s); !errors.Is(err, context.Canceled) && (try == 0 || !errors.Is(err, storage.ErrClosed)) {
					t.Fatalf("the error is %v", err)
				}
				synctest.Wait()
			}
			watching.Store(false)
		})
	}
}
