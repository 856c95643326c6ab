package enginetest_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// peers is a storage.Cluster.
type peers struct {
	brokers     int
	failingOver atomic.Bool
}

func (p *peers) Brokers() int      { return p.brokers }
func (p *peers) FailingOver() bool { return p.failingOver.Load() }

// link is a node's connection to a file server: reads and syncs wait in one queue.
type link struct {
	mu      sync.Mutex
	rate    float64 // bytes a second; 0 takes no time
	free    time.Time
	dirty   map[string]int64
	longest time.Duration // that a heartbeat would have waited
	carried int64
	fault   vfs.Hook
}

func (l *link) hook(op vfs.Op) error {
	if op.After {
		return nil
	}
	l.mu.Lock()
	bytes, file, fault, wait := int64(0), op.Path+"/"+op.Name, l.fault, time.Duration(0)
	switch op.Kind {
	case vfs.OpWriteAt, vfs.OpWriteVec:
		l.dirty[file] += op.Size
	case vfs.OpSync:
		bytes, l.dirty[file] = l.dirty[file], 0
	case vfs.OpReadAt:
		bytes = op.Size
	}
	if l.carried += bytes; bytes > 0 && l.rate > 0 {
		wait = max(time.Until(l.free), 0) + time.Duration(float64(bytes)/l.rate*float64(time.Second))
		l.free, l.longest = time.Now().Add(wait), max(l.longest, wait)
		wait += 2 * time.Millisecond
	}
	l.mu.Unlock()
	if time.Sleep(wait); fault != nil {
		return fault(op)
	}
	return nil
}

// measure returns what has happened since its last call, and sets the rate.
func (l *link) measure(rate float64) (longest time.Duration, carried int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	longest, carried = l.longest, l.carried
	l.rate, l.longest, l.carried = rate, 0, 0
	return longest, carried
}

func (l *link) inject(fault vfs.Hook) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.fault = fault
}

// busyShare is an engine behind a link.
type busyShare struct {
	link
	peers

	t      *testing.T
	fs     vfs.FS
	config storage.Config
	engine *storage.Engine
	volume *storage.Volume
	flows  sync.WaitGroup
}

func playBusyShare(t *testing.T, play func(*testing.T, *busyShare)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &busyShare{t: t, link: link{dirty: map[string]int64{}}, config: storage.DefaultConfig()}
		s.fs = faultfs.NewFault(unknownMount{vfs.NewMem(0)}, s.hook)
		s.restart()
		t.Cleanup(s.flows.Wait)
		play(t, s)
	})
}

func (s *busyShare) restart() {
	if s.engine != nil {
		must.Succeed(s.t, s.engine.Close())
	}
	volume, err := storage.OpenVolume(s.fs, storage.VolumeOptions{ClusterID: "c", ID: "v"})
	must.Succeed(s.t, err)
	engine, err := storage.NewEngine(storage.Options{
		IdleAfter: time.Hour, RetentionInterval: -1, CompactionInterval: -1, Cluster: &s.peers, Journal: storage.JournalOptions{Always: true},
	})
	must.Succeed(s.t, err)
	s.t.Cleanup(func() { must.Succeed(s.t, engine.Close()) })
	engine.SetIOLimits(250*time.Millisecond, 0)
	s.engine, s.volume = engine, volume
}

func (s *busyShare) create(name string) *storage.Partition {
	must.Succeed(s.t, s.fs.MkdirAll(name))
	dir, err := s.fs.OpenDir(name)
	must.Succeed(s.t, err)
	defer dir.Close()
	must.Succeed(s.t, storage.InitPartition(dir, 0))
	return s.take(name, nil)
}

func (s *busyShare) take(name string, progress func(int, int)) *storage.Partition {
	dir, err := s.fs.OpenDir(name)
	must.Succeed(s.t, err)
	p, err := s.engine.Take(s.t.Context(), dir, storage.TakeOptions{Label: name, Path: name, Volume: s.volume, Config: s.config, Progress: progress})
	must.Succeed(s.t, err)
	return p
}

// distinctKeys returns a compacted log whose first segment has about that many bytes.
func (s *busyShare) distinctKeys(bytes int64) *storage.Partition {
	s.config.Compact, s.config.SegmentBytes = true, bytes
	p := s.create("p")
	for i := range bytes/(32<<10) + 1 {
		appendDurable(s.t, p, keyed(s.t, fmt.Sprint(i, "=", strings.Repeat("v", 32<<10))))
	}
	return p
}

// flood appends large batches to 20 partitions until ctx ends.
func (s *busyShare) flood(ctx context.Context, rate float64) []*storage.Partition {
	return s.floodWith(ctx, rate, 20, 256<<10)
}

func (s *busyShare) floodWith(ctx context.Context, rate float64, partitions, batchBytes int) (logs []*storage.Partition) {
	for i := range partitions {
		logs = append(logs, s.create(fmt.Sprint("flood", i)))
	}
	s.measure(rate)
	for _, p := range logs {
		b := records(s.t, strings.Repeat("f", batchBytes), 1, 1)
		s.flows.Go(func() {
			for ctx.Err() == nil {
				if ticket, err := p.Append(b, storage.AppendOptions{}); err != nil || ticket.WaitDurable(ctx) != nil {
					return
				}
			}
		})
	}
	time.Sleep(10 * time.Second)
	s.measure(rate)
	return logs
}

func virtualTime(of func()) time.Duration {
	began := time.Now()
	of()
	return time.Since(began)
}
