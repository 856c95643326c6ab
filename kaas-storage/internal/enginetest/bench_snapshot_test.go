package enginetest_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// snapshotBench is an engine with many logs on the real file system.
type snapshotBench struct {
	*bench
	logs       []*storage.Log
	partitions []*storage.Partition
	snapshots  int
	written    atomic.Int64 // bytes, to the directories of snapshots
}

func newSnapshotBench(b *testing.B, logs int) *snapshotBench {
	disk, err := vfs.OS(b.TempDir())
	if err != nil {
		b.Skip(err)
	}
	b.Cleanup(func() { _ = disk.Close() })
	s := new(snapshotBench)
	s.bench = newBench(b, faultfs.NewFault(disk, func(op vfs.Op) error {
		if op.After && strings.HasPrefix(op.Path, "snapshot") {
			s.written.Add(op.Size)
		}
		return nil
	}), storage.Options{})
	volume, err := storage.OpenVolume(s.fs, storage.VolumeOptions{ClusterID: "c", ID: "v"})
	must.Succeed(b, err)
	s.logs, s.partitions = make([]*storage.Log, logs), make([]*storage.Partition, logs)
	s.forEach(func(i int) (err error) {
		if s.logs[i], err = s.engine.OpenLog(b.Context(), volume, fmt.Sprint("log", i)); err == nil {
			s.partitions[i] = s.logs[i].Partition()
		}
		return err
	})
	return s
}

func (s *snapshotBench) forEach(f func(i int) error) {
	var group errgroup.Group
	group.SetLimit(4)
	for i := range s.logs {
		group.Go(func() error { return f(i) })
	}
	must.Succeed(s.t, group.Wait())
}

func (s *snapshotBench) fill(bytes, recordSize int) {
	s.forEach(func(i int) (err error) {
		record := storage.Record{Value: make([]byte, recordSize)}
		for left := bytes / len(s.logs); left > 0 && err == nil; left -= recordSize {
			_, err = s.logs[i].Append(s.t.Context(), record)
		}
		return err
	})
}

// snapshot holds for a time that stands for the round trip to a controller.
func (s *snapshotBench) snapshot(hold time.Duration, callsPerSecond int) {
	s.snapshots++
	held := s.engine.Hold(s.partitions, storage.SnapshotOptions{CallsPerSecond: callsPerSecond, Dir: func(p *storage.Partition) (vfs.Dir, error) {
		return inDirectory(s.fs, fmt.Sprintf("snapshot%d/%s", s.snapshots, p.Label())).Dir(p)
	}})
	defer held.Drop()
	time.Sleep(hold)
	must.Succeed(s.t, held.Release())
	s.forEach(func(i int) error {
		_, err := held.Link(s.t.Context(), s.partitions[i])
		return err
	})
}

// waitsDuring returns the sorted times of one producer's appends.
func (s *snapshotBench) waitsDuring(f func()) (waits []time.Duration) {
	var stop atomic.Bool
	var producer sync.WaitGroup
	producer.Go(func() {
		for i := 0; i == 0 || !stop.Load(); i++ {
			began := time.Now()
			if _, err := s.logs[i%16].Append(s.t.Context(), storage.Record{Value: make([]byte, 100)}); err != nil {
				s.t.Error(err)
			}
			waits = append(waits, time.Since(began))
		}
	})
	f()
	stop.Store(true)
	producer.Wait()
	slices.Sort(waits)
	return waits
}

func BenchmarkProducerDuringSnapshot(b *testing.B) {
	s := newSnapshotBench(b, 2000)
	s.fill(2000*100, 100)
	s.snapshot(0, 0) // leaves no checkpoint to be made
	for b.Loop() {
		began := time.Now()
		during := s.waitsDuring(func() { s.snapshot(2*time.Millisecond, 3000) })
		took := time.Since(began)
		without := s.waitsDuring(func() { time.Sleep(took) })
		for name, waits := range map[string][]time.Duration{"during": during, "without": without} {
			b.ReportMetric(waits[len(waits)/2].Seconds()*1000, "p50-ms-"+name)
			b.ReportMetric(waits[len(waits)-1].Seconds()*1000, "max-ms-"+name)
		}
	}
}

func BenchmarkSnapshotBySize(b *testing.B) {
	for _, mebibytes := range []int{20, 2000} {
		b.Run(fmt.Sprint(mebibytes, "MiB"), func(b *testing.B) {
			s := newSnapshotBench(b, 10)
			s.fill(mebibytes<<20, 1<<20)
			for b.Loop() {
				s.snapshot(0, 0)
			}
			b.ReportMetric(float64(s.written.Load())/float64(b.N), "written-B/op")
		})
	}
}
