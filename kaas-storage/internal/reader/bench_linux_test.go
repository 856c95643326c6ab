package reader_test

import (
	"fmt"
	"iter"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// logOnDisk returns a closed log of about that many bytes, in batches of records of 200 bytes.
func logOnDisk(t testing.TB, bytes, records int) vfs.FS {
	disk, err := vfs.OS(t.TempDir())
	must.Succeed(t, err)
	t.Cleanup(func() { disk.Close() })
	w := newWriter(t, disk, storage.WithConfig(storage.Config{SegmentBytes: 16 << 20, FlushMessages: 1 << 30}))
	builder := batch.NewBuilder()
	for range records {
		builder.Add(1000, nil, make([]byte, 200))
	}
	b, err := builder.Build()
	must.Succeed(t, err)
	for written := 0; written < bytes; written += len(b) {
		_, err := w.Partition().Append(slices.Clone(b), storage.AppendOptions{})
		must.Succeed(t, err)
	}
	w.close()
	return disk
}

// BenchmarkReaderAgainstLog reports the CPU time of Reader.Read relative to that of Log.Read. Both
// alternate on one log, so the ratio holds on a busy machine.
func BenchmarkReaderAgainstLog(b *testing.B) {
	for _, records := range []int{1, 75, 5000} {
		b.Run(fmt.Sprint(records, " records a batch"), func(b *testing.B) {
			disk := logOnDisk(b, 32<<20, records)
			log, reader := newWriter(b, disk), open(b, disk, "p")
			var ofLog, ofReader time.Duration
			for b.Loop() {
				ofLog += cpuOf(b, log.Read(0))
				ofReader += cpuOf(b, reader.Read(b.Context(), 0))
				ofReader += cpuOf(b, reader.Read(b.Context(), 0))
				ofLog += cpuOf(b, log.Read(0))
			}
			b.ReportMetric(ofReader.Seconds()/ofLog.Seconds(), "reader/log")
			b.ReportMetric(ofReader.Seconds()/float64(2*b.N)/(32<<20)*1e9, "cpu-s/GB")
		})
	}
}

func cpuOf(b *testing.B, records iter.Seq2[storage.Record, error]) time.Duration {
	var before, after syscall.Rusage
	runtime.GC()
	must.Succeed(b, syscall.Getrusage(syscall.RUSAGE_SELF, &before))
	for _, err := range records {
		if err != nil {
			b.Fatal(err)
		}
	}
	must.Succeed(b, syscall.Getrusage(syscall.RUSAGE_SELF, &after))
	return time.Duration(after.Utime.Nano() + after.Stime.Nano() - before.Utime.Nano() - before.Stime.Nano())
}

// BenchmarkReaderMemory reports the most memory that a read keeps, for 8 MiB and for ten times that.
func BenchmarkReaderMemory(b *testing.B) {
	short, long := logOnDisk(b, 8<<20, 75), logOnDisk(b, 80<<20, 75)
	for b.Loop() {
		small, large := peakMemory(b, short), peakMemory(b, long)
		b.ReportMetric(small/1024, "KiB")
		b.ReportMetric(large/small, "long/short")
	}
}

func TestMemoryDoesNotGrowWithTheLog(t *testing.T) {
	if small, large := peakMemory(t, logOnDisk(t, 2<<20, 75)), peakMemory(t, logOnDisk(t, 20<<20, 75)); large > small+256<<10 {
		t.Errorf("a read keeps %.0f bytes, and %.0f for a log ten times as long", small, large)
	}
}

// peakMemory samples the live heap during a read.
func peakMemory(t testing.TB, disk vfs.FS) float64 {
	live := func() float64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return float64(stats.HeapAlloc)
	}
	live() // pools are emptied by the second collection
	before, peak := live(), 0.0
	for r, err := range open(t, disk, "p").Read(t.Context(), 0) {
		if err != nil {
			t.Fatal(err)
		}
		if r.Offset%20_000 == 0 {
			peak = max(peak, live()-before)
		}
	}
	return peak
}
