package storagecheck

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// The loads follow the benchmark's, so that the figures can be compared with the published ones.
const (
	recordBytes      = 1 << 10
	recordsPerSecond = 2000
	manyPartitions   = 300
	streamPartitions = 16
	streamBatchBytes = 512 << 10
	fetchBytes       = 1 << 20

	loadTime  = 8 * time.Second
	callsTime = 3 * time.Second
	maxCalls  = 30_000 // which a local disk makes long before callsTime
)

func randomBatch(valueBytes int) (batch.Batch, error) {
	value, builder := make([]byte, valueBytes), batch.NewBuilder()
	_, _ = rand.Read(value) // it never fails
	builder.Add(time.Now().UnixMilli(), nil, value)
	return builder.Build()
}

func produce(ctx context.Context, p *storage.Partition, valueBytes int) error {
	b, err := randomBatch(valueBytes)
	if err != nil {
		return err
	}
	ticket, err := p.Append(b, storage.AppendOptions{})
	if err != nil {
		return err
	}
	return ticket.WaitDurable(ctx)
}

// measureCalls makes small synced writes to many files, each of which is one call to a file server.
func (t *speedTest) measureCalls(ctx context.Context) error {
	dir, err := t.leader.disk.OpenDir("0")
	if err != nil {
		return err
	}
	defer dir.Close()
	idle := make(chan vfs.File, workers)
	for i := range workers {
		file, err := dir.Create("calls." + strconv.Itoa(i))
		if err != nil {
			return err
		}
		defer file.Close()
		idle <- file
	}
	data := make([]byte, recordBytes)
	write := func(int) error {
		file := <-idle
		defer func() { idle <- file }()
		if _, err := file.WriteAt(data, 0); err != nil {
			return err
		}
		return file.Sync()
	}
	// A server with a rate limit allows a burst first.
	if _, err := inParallel(ctx, maxCalls, time.Second, write); err != nil {
		return err
	}
	began := time.Now()
	calls, err := inParallel(ctx, maxCalls, callsTime, write)
	if err == nil {
		t.result.CallsPerSecond = perSecond(int64(calls), began)
	}
	return err
}

// measureWrites uses partitions of its own, and hands them over: their records are no part of the failover.
func (t *speedTest) measureWrites(ctx context.Context) error {
	partitions := make([]*storage.Partition, streamPartitions)
	_, err := inParallel(ctx, len(partitions), time.Hour, func(i int) (err error) {
		partitions[i], err = t.leader.create(ctx, failoverPartitions+i)
		return err
	})
	if err != nil {
		return err
	}
	sample, err := randomBatch(streamBatchBytes)
	if err != nil {
		return err
	}
	buffers := sync.Pool{New: func() any { return new(slices.Clone(sample)) }}
	began := time.Now()
	batches, err := inParallel(ctx, int(t.bytes/2)/len(sample), loadTime, func(i int) error {
		b := buffers.Get().(*batch.Batch)
		ticket, err := partitions[i%len(partitions)].Append(*b, storage.AppendOptions{})
		if err == nil {
			if err = ticket.WaitDurable(ctx); err == nil {
				buffers.Put(b)
			}
		}
		return err
	})
	if err != nil {
		return err
	}
	t.result.WriteMBPerSecond = megabytes(perSecond(int64(batches*len(sample)), began))
	_, err = inParallel(ctx, len(partitions), time.Hour, func(i int) error { return partitions[i].Handover(ctx) })
	return err
}

// measureLatency sends records at a fixed rate, without waiting for earlier ones.
func (t *speedTest) measureLatency(ctx context.Context, partitions int) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	partitions = min(partitions, t.count)
	// Each segment is created first, as in a running topic.
	if _, err := inParallel(ctx, partitions, time.Hour, func(i int) error { return produce(ctx, t.partitions[i], recordBytes) }); err != nil {
		return err
	}
	// A record is stored in the journal, in its segment, and in the copy that a takeover makes.
	took := make([]time.Duration, min(int64(loadTime.Seconds())*recordsPerSecond, t.bytes/8/(4*recordBytes)))
	var waiting sync.WaitGroup
	calls, began := t.leader.serverCalls(), time.Now()
	for i := 0; i < len(took) && ctx.Err() == nil; i++ {
		_ = retry.Sleep(ctx, time.Until(began.Add(time.Duration(i)*time.Second/recordsPerSecond)))
		waiting.Go(func() {
			sent := time.Now()
			if err := produce(ctx, t.partitions[i%partitions], recordBytes); err != nil {
				fail(err)
			}
			took[i] = time.Since(sent)
		})
	}
	if waiting.Wait(); ctx.Err() != nil {
		return context.Cause(ctx)
	}
	slices.Sort(took)
	t.result.Produce = append(t.result.Produce, latency{
		Partitions: partitions, RecordsPerSecond: recordsPerSecond, P50: millis(took[len(took)/2]), P99: millis(took[len(took)*99/100]),
		CallsPerSecond: perSecond(t.leader.serverCalls()-calls, began),
	})
	return nil
}

// measureFailover is the worst case: each partition has records after its last checkpoint.
func (t *speedTest) measureFailover(ctx context.Context) (err error) {
	ends := make([]int64, t.count)
	_, err = inParallel(ctx, t.count, time.Hour, func(i int) error {
		err := produce(ctx, t.partitions[i], recordBytes)
		ends[i] = t.partitions[i].Offsets().HighWatermark
		return err
	})
	if err != nil {
		return err
	}
	t.leader.close()
	if t.leader, err = t.lead(t.next, "next"); err != nil {
		return err
	}
	began := time.Now()
	_, err = inParallel(ctx, t.count, time.Hour, func(i int) (err error) {
		if t.partitions[i], err = t.leader.take(ctx, i); err == nil && t.partitions[i].Offsets().HighWatermark < ends[i] {
			return unsafef("partition %s has lost acknowledged records in a failover", partitionPath(i))
		}
		return err
	})
	if err != nil {
		return err
	}
	t.result.FailoverPartitions = t.count
	t.result.FailoverSeconds = math.Round(time.Since(began).Seconds()*failoverPartitions/float64(t.count)*100) / 100
	// The removal of the replaced files would slow down the reads.
	for _, p := range t.partitions {
		p.Abandon()
	}
	return nil
}

// measureReads reads what measureWrites has written, as a consumer that is behind.
func (t *speedTest) measureReads(ctx context.Context) error {
	partitions := make([]*storage.Partition, streamPartitions)
	_, err := inParallel(ctx, len(partitions), time.Hour, func(i int) (err error) {
		if err = dropPages(t.leader.disk, partitionPath(failoverPartitions+i)); err == nil {
			partitions[i], err = t.leader.take(ctx, failoverPartitions+i)
		}
		return err
	})
	if err != nil {
		return err
	}
	var read atomic.Int64
	began := time.Now()
	_, err = inParallel(ctx, len(partitions), time.Hour, func(i int) error { return consume(ctx, partitions[i], began.Add(loadTime), &read) })
	if err == nil {
		t.result.ColdReadMBPerSecond = megabytes(perSecond(read.Load(), began))
	}
	return err
}

// dropPages removes a directory's files from this machine's page cache.
func dropPages(disk vfs.FS, path string) error {
	dir, err := disk.OpenDir(path)
	if err != nil {
		return err
	}
	defer dir.Close()
	entries, err := dir.List()
	for _, entry := range entries {
		if entry.IsDir {
			continue
		}
		file, err := dir.Open(entry.Name)
		if err != nil {
			return err
		}
		if err := errors.Join(dropPagesOf(file.OSFile()), file.Close()); err != nil {
			return fmt.Errorf("drop %s from the page cache: %w", entry.Name, err)
		}
	}
	return err
}

// consume counts whole batches, each of which has one record.
func consume(ctx context.Context, p *storage.Partition, deadline time.Time, read *atomic.Int64) error {
	buffer, loaded := make([]byte, 2*fetchBytes), make(chan struct{}, 1)
	defer p.Watch(loaded)()
	for offset := int64(0); offset < p.Offsets().HighWatermark && time.Now().Before(deadline); {
		section, err := p.Read(offset, storage.ReadOptions{MaxBytes: fetchBytes + recordBytes, AtLeastOneBatch: true, Loads: &storage.Loads{MaxBytes: fetchBytes}})
		if errors.Is(err, storage.ErrNotCached) {
			select {
			case <-loaded:
			case <-time.After(100 * time.Millisecond):
			case <-ctx.Done():
				return context.Cause(ctx)
			}
			continue
		}
		if err != nil || section == nil {
			return err
		}
		n, err := section.ReadAt(buffer, 0)
		if section.Release(); err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		batches := max(n/streamBatchBytes, 1)
		offset += int64(batches)
		read.Add(int64(batches) * streamBatchBytes)
	}
	return ctx.Err()
}

func perSecond(count int64, since time.Time) int64 {
	return int64(float64(count) / max(time.Since(since), time.Microsecond).Seconds())
}

func megabytes(bytes int64) float64 { return math.Round(float64(bytes)/1e5) / 10 }
