package storagecheck

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	speedDir = "speed"
	// The measurement stores at most maxSpeedBytes, and at most a quarter of the free space. Half
	// of that is for the throughput, a quarter for the latency, and a quarter for the partitions.
	maxSpeedBytes = 1 << 30
	minSpeedBytes = 32 << 20
	// What a partition takes without its records, across a failover.
	partitionBytes, partitionInodes = 64 << 10, 16

	failoverPartitions = 1000
	// workers is how many takeovers a broker runs at a time.
	workers = 64
	// groups is the number of parent directories: a kernel changes one directory's names one by one.
	groups = 32
)

// speedTest runs two engines in a directory of its own, which they take for a volume. No name in it
// has the form of a topic's directory, so brokers on the same volume ignore it.
type speedTest struct {
	former, next side // the side that writes, and the one that reads and takes over
	path         string
	progress     io.Writer
	result       *speed

	bytes      int64 // that may be stored
	minFree    int64 // at which the engines refuse records, if others fill the volume meanwhile
	count      int   // of partitions
	leader     *leader
	partitions []*storage.Partition
}

// measureSpeed fills in result as far as it gets, and removes what it has written.
func measureSpeed(ctx context.Context, former, next side, workDir string, progress io.Writer, result *speed) error {
	t := &speedTest{former: former, next: next, path: workDir + "/" + speedDir, progress: progress, result: result}
	if err := t.plan(); err != nil {
		return err
	}
	defer t.remove()
	phases := []struct {
		name string
		run  func(context.Context) error
	}{
		{fmt.Sprintf("creating up to %d partitions", t.count), t.create},
		{"calls a second", t.measureCalls},
		{"write throughput", t.measureWrites},
		{"produce latency, one partition", func(ctx context.Context) error { return t.measureLatency(ctx, 1) }},
		{"produce latency, many partitions", func(ctx context.Context) error { return t.measureLatency(ctx, manyPartitions) }},
		{"failover", t.measureFailover},
		{"cold read throughput", t.measureReads},
	}
	for i, phase := range phases {
		fmt.Fprintf(progress, "speed %d/%d: %s\n", i+1, len(phases), phase.name)
		if err := phase.run(ctx); ctx.Err() != nil {
			return context.Cause(ctx)
		} else if err != nil {
			return fmt.Errorf("%s: %w", phase.name, err)
		}
	}
	return nil
}

func (t *speedTest) plan() error {
	usage, err := t.former.disk.Usage()
	if err != nil {
		return err
	}
	t.bytes, t.minFree = min(usage.Free/4, maxSpeedBytes), usage.Free/2
	if t.bytes < minSpeedBytes {
		return fmt.Errorf("--speed needs %d MB of free space, and the volume has %d MB", 4*minSpeedBytes/1_000_000+1, usage.Free/1e6)
	}
	t.count = int(min(t.bytes/4/partitionBytes, failoverPartitions))
	if usage.Inodes > 0 {
		t.count = int(min(int64(t.count), usage.FreeInodes/4/partitionInodes))
	}
	if t.count < groups {
		return fmt.Errorf("--speed needs %d free inodes, and the volume has %d", 4*groups*partitionInodes, usage.FreeInodes)
	}
	t.result.MaxBytes, t.result.TwoClients = t.bytes, t.former.info.Client != t.next.info.Client
	return t.former.disk.MkdirAll(t.path)
}

// maxCreation ends the creation on a slow volume, and with that bounds the failover and the removal.
const maxCreation = 20 * time.Second

func (t *speedTest) create(ctx context.Context) (err error) {
	if t.leader, err = t.lead(t.former, "former"); err != nil {
		return err
	}
	if _, err := inParallel(ctx, groups, time.Hour, func(i int) error { return t.leader.disk.MkdirAll(strconv.Itoa(i)) }); err != nil {
		return err
	}
	t.partitions = make([]*storage.Partition, t.count)
	t.count, err = inParallel(ctx, t.count, maxCreation, func(i int) (err error) {
		t.partitions[i], err = t.leader.create(ctx, i)
		return err
	})
	t.partitions = t.partitions[:t.count]
	return err
}

func (t *speedTest) remove() {
	fmt.Fprintln(t.progress, "speed: removing its files")
	if t.leader != nil {
		t.leader.close()
	}
	dir, err := t.next.disk.OpenDir(t.path)
	if err != nil {
		return
	}
	defer dir.Close()
	_, _ = inParallel(context.Background(), groups, time.Hour, func(i int) error { // the working directory's removal does the rest
		removeTree(dir, strconv.Itoa(i))
		return nil
	})
}

// inParallel calls f for 0 to n-1 with the workers, and returns how many calls it has made. Each
// worker stops at the time limit, at an error, or at the end of ctx.
func inParallel(ctx context.Context, n int, limit time.Duration, f func(i int) error) (int, error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var next atomic.Int64
	var running sync.WaitGroup
	began := time.Now()
	for range min(workers, n) {
		running.Go(func() {
			for ctx.Err() == nil && time.Since(began) < limit {
				i := int(next.Add(1)) - 1
				if i >= n {
					return
				}
				if err := f(i); err != nil {
					fail(err)
				}
			}
		})
	}
	running.Wait()
	return min(int(next.Load()), n), context.Cause(ctx)
}

// leader is an engine with the options of a broker.
type leader struct {
	disk   vfs.FS
	calls  vfs.CallCounter
	engine *storage.Engine
	volume *storage.Volume
}

func (t *speedTest) lead(s side, name string) (l *leader, err error) {
	l = &leader{}
	if l.disk, err = s.openBelow(t.path); err != nil {
		return nil, err
	}
	l.calls.Attach(l.disk)
	// The steps before have judged the volume's safety.
	l.volume, err = storage.OpenVolume(l.disk, storage.VolumeOptions{ClusterID: speedDir, ID: speedDir, MinFree: t.minFree, AllowUnsafe: true})
	if err == nil {
		l.engine, err = storage.NewEngine(storage.Options{
			RetentionInterval: -1, CheckpointAfter: 2 * time.Minute, CheckpointEarly: true, MaxOpenPartitions: failoverPartitions,
		})
	}
	if err != nil {
		return nil, errors.Join(err, l.disk.Close())
	}
	l.engine.EnableJournal(name)
	return l, nil
}

// close writes nothing more, like a crash.
func (l *leader) close() {
	_ = l.engine.Close() // it fails only if the volume hangs, which the next call reports
	_ = l.disk.Close()
}

func partitionPath(i int) string { return fmt.Sprintf("%d/%d", i%groups, i) }

func (l *leader) create(ctx context.Context, i int) (*storage.Partition, error) {
	if err := l.disk.MkdirAll(partitionPath(i)); err != nil {
		return nil, err
	}
	dir, err := l.volume.OpenDir(partitionPath(i))
	if err != nil {
		return nil, err
	}
	if err := errors.Join(manifest.InitEmpty(dir, 0), dir.Close()); err != nil {
		return nil, err
	}
	return l.take(ctx, i)
}

func (l *leader) take(ctx context.Context, i int) (*storage.Partition, error) {
	path := partitionPath(i)
	dir, err := l.volume.OpenDir(path)
	if err != nil {
		return nil, err
	}
	return l.engine.Take(ctx, dir, storage.TakeOptions{Label: path, Path: path, Volume: l.volume, Config: storage.DefaultConfig(), Lazy: true})
}

// serverCalls counts the kinds of calls that an NFS client cannot answer from its cache.
func (l *leader) serverCalls() (sum int64) {
	for _, kind := range []vfs.OpKind{
		vfs.OpSync, vfs.OpCheck, vfs.OpCreate, vfs.OpOpen, vfs.OpOpenWrite, vfs.OpExtend, vfs.OpTruncate,
		vfs.OpMkdir, vfs.OpRmdir, vfs.OpRename, vfs.OpRemove, vfs.OpList, vfs.OpUsage,
	} {
		sum += l.calls.Count(kind)
	}
	return sum
}
