package enginetest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// runsBeforeMerge is how many runs leave a log that the next one merges.
const runsBeforeMerge = 16

// appendOffset appends a record whose value is its offset. All have one key, so that a merge that
// compacted would lose them.
func appendOffset(ctx context.Context, log *storage.Log, padding int) error {
	_, end := log.Bounds()
	record := keyValue("k", end)
	record.Key = append(record.Key, make([]byte, padding)...)
	return log.AppendAt(ctx, end, record)
}

func runOften(t *testing.T, disk vfs.FS, runs, padding int, options ...storage.LogOption) {
	t.Helper()
	for range runs {
		log := openLog(t, disk, options...)
		must.Succeed(t, errors.Join(appendOffset(t.Context(), log, padding), log.Close(t.Context())))
	}
}

// checkOffsets requires a sound log with all records of appendOffset from start on, at least to end.
func checkOffsets(ctx context.Context, disk vfs.FS, start, end int64) error {
	log, err := storage.OpenLog(ctx, disk, "data/orders")
	if err != nil {
		return err
	}
	next := start
	for r, readErr := range log.Read(start) {
		if readErr != nil || r.Offset != next || string(r.Value) != fmt.Sprint(next) {
			err = errors.Join(readErr, fmt.Errorf("offset %d has %q instead of %d", r.Offset, r.Value, next))
			break
		}
		next++
	}
	if err := errors.Join(err, log.Close(ctx)); err != nil || next < end {
		return errors.Join(err, fmt.Errorf("the log ends at %d instead of %d", next, end))
	}
	dir, err := disk.OpenDir("data/orders")
	if err != nil {
		return err
	}
	defer dir.Close()
	inspection, err := logtool.Inspect(dir)
	if err != nil {
		return err
	}
	var findings error
	err = inspection.Verify(func(f storage.Finding) { findings = errors.Join(findings, fmt.Errorf("%+v", f)) })
	return errors.Join(err, findings)
}

func storedManifest(t *testing.T, disk vfs.FS) *manifest.Manifest {
	t.Helper()
	dir, err := disk.OpenDir("data/orders")
	must.Succeed(t, err)
	defer dir.Close()
	_, m, err := manifest.ReadHighest(dir)
	must.Succeed(t, err)
	return m
}

func TestEarlierRunsLeaveFewSegments(t *testing.T) {
	const large = 300 << 10
	for name, c := range map[string]struct {
		paddings []int // of the runs before the small ones
		options  []storage.LogOption
	}{
		"small runs":         {},
		"after a large run":  {paddings: []int{large}},
		"between large runs": {paddings: []int{0, large, 0, 0, large}},
		"with a retention":   {options: []storage.LogOption{storage.WithRetention(time.Hour, 1<<30)}},
	} {
		inBubble(t, name, func(t *testing.T) {
			disk := vfs.NewMem(0)
			runOften(t, disk, 1, 0)
			followed := followFrom(t, disk, 0)
			for _, padding := range c.paddings {
				runOften(t, disk, 1, padding)
			}
			runOften(t, disk, 100, 0, c.options...)
			m := storedManifest(t, disk)
			if most := runsBeforeMerge + 1 + len(c.paddings); len(m.Segments) > most || len(m.Chain) > most {
				t.Errorf("the manifest has %d segments and %d epochs with files", len(m.Segments), len(m.Chain))
			}
			end := int64(101 + len(c.paddings))
			must.Succeed(t, checkOffsets(t.Context(), disk, 0, end))
			time.Sleep(time.Minute)
			if followed.Load() != end {
				t.Errorf("a reader has followed to %d of %d", followed.Load(), end)
			}
		})
	}
}

func TestMergedSegmentsKeepTheirLimits(t *testing.T) {
	inBubble(t, "size", func(t *testing.T) {
		disk := vfs.NewMem(0)
		runOften(t, disk, 100, 0, storage.WithConfig(storage.Config{SegmentBytes: 2000}))
		m := storedManifest(t, disk)
		for _, file := range m.Compacted {
			if file.ValidBytes > 2000 {
				t.Errorf("a merged segment has %d bytes", file.ValidBytes)
			}
		}
		if len(m.Compacted) < 2 {
			t.Errorf("%d segments are merged", len(m.Compacted))
		}
	})
	inBubble(t, "age", func(t *testing.T) {
		disk := vfs.NewMem(0)
		const runsPerAge = 8 * 40
		for range 2 * runsPerAge {
			runOften(t, disk, 1, 0, storage.WithRetention(runsPerAge*time.Minute, 0))
			time.Sleep(time.Minute)
		}
		m := storedManifest(t, disk)
		if kept := m.RecoveryPoint - m.LogStart; kept < runsPerAge || kept > runsPerAge*9/8+1 || len(m.Compacted) == 0 {
			t.Errorf("%d records remain, in %d merged segments", kept, len(m.Compacted))
		}
		must.Succeed(t, checkOffsets(t.Context(), disk, m.LogStart, 2*runsPerAge))
	})
	inBubble(t, "without a timestamp", func(t *testing.T) {
		disk := vfs.NewMem(0)
		// The first record expires by the time of its write, and keeps the old ones after it.
		times := append([]time.Time{time.UnixMilli(-5)}, slices.Repeat([]time.Time{time.UnixMilli(5)}, 2*runsBeforeMerge)...)
		for offset, timestamp := range times {
			log := openLog(t, disk, storage.WithRetention(time.Hour, 0))
			record := keyValue("k", int64(offset))
			record.Timestamp = timestamp
			_, err := log.Append(t.Context(), record)
			must.Succeed(t, errors.Join(err, log.Close(t.Context())))
		}
		if m := storedManifest(t, disk); m.LogStart != 0 || len(m.Compacted) == 0 {
			t.Errorf("the log starts at %d, with %d merged segments", m.LogStart, len(m.Compacted))
		}
	})
	inBubble(t, "switched off", func(t *testing.T) {
		disk := vfs.NewMem(0)
		runOften(t, disk, 2*runsBeforeMerge, 0, storage.WithOptions(storage.Options{CompactionInterval: -1}))
		if m := storedManifest(t, disk); len(m.Compacted) > 0 {
			t.Errorf("merged %v", m.Compacted)
		}
	})
}

func TestCompactionAfterAMergeSeesItsKeys(t *testing.T) {
	inBubble(t, "a key that only the merged segment has", func(t *testing.T) {
		disk := vfs.NewMem(0)
		runOften(t, disk, 2, 0)
		runOften(t, disk, runsBeforeMerge, 1)
		log := openLog(t, disk, storage.WithCompaction())
		defer log.Close(t.Context())
		must.Succeed(t, errorOf(log.Get(t.Context(), 0)))
		must.Succeed(t, log.Partition().Compact(t.Context()))
		expectError(t, errorOf(log.Get(t.Context(), 0)), storage.ErrNoRecord)
	})
}

func TestMergeKeepsAbortedTransactions(t *testing.T) {
	inBubble(t, "one in each run", func(t *testing.T) {
		const runs = 3 * runsBeforeMerge
		disk := vfs.NewMem(0)
		for id := range int64(runs) {
			log := openLog(t, disk)
			sendTransactional(t, log.Partition(), id, 0)
			must.Succeed(t, sendMarker(t, log.Partition(), id, false, id+1).WaitDurable(t.Context()))
			must.Succeed(t, log.Close(t.Context()))
		}
		log := openLog(t, disk)
		defer log.Close(t.Context())
		aborted, err := log.Partition().AbortedIn(log.Bounds())
		if merged := storedManifest(t, disk).Compacted; err != nil || len(aborted) != runs || len(merged) != 1 {
			t.Errorf("%d aborted transactions and %d merged segments: %v", len(aborted), len(merged), err)
		}
	})
}

func TestDamagedSegmentIsNotMerged(t *testing.T) {
	inBubble(t, "a wrong checksum", func(t *testing.T) {
		disk := vfs.NewMem(0)
		runOften(t, disk, runsBeforeMerge, 0)
		dir, err := disk.OpenDir("data/orders")
		must.Succeed(t, err)
		row := storedManifest(t, disk).Segments[3]
		file, err := dir.OpenWrite(row.Name().String())
		must.Succeed(t, err)
		must.Succeed(t, errors.Join(errorOf(file.WriteAt([]byte{0xff}, row.Bytes-2)), file.Close()))
		runOften(t, disk, 3, 0)
		if m := storedManifest(t, disk); len(m.Compacted) > 0 {
			t.Errorf("merged %v", m.Compacted)
		}
		must.Succeed(t, openLog(t, disk, storage.WithRepair()).Close(t.Context()))
		runOften(t, disk, 1, 0)
		if m := storedManifest(t, disk); len(m.Segments) > runsBeforeMerge/2 {
			t.Errorf("%d segments remain after the repair", len(m.Segments))
		}
		log := openLog(t, disk)
		defer log.Close(t.Context())
		expectError(t, errorOf(log.Get(t.Context(), 3)), storage.ErrNoRecord)
		must.Succeed(t, errors.Join(errorOf(log.Get(t.Context(), 2)), errorOf(log.Get(t.Context(), 4))))
	})
}

// The first segment is too large to be merged, so the merge replaces the middle of the log.
func prepareMerge(t *testing.T, disk vfs.FS) (end int64) {
	t.Helper()
	runOften(t, disk, 1, 300<<10)
	runOften(t, disk, runsBeforeMerge, 0)
	return runsBeforeMerge + 1
}

func TestPowerCutsDuringAMerge(t *testing.T) {
	inBubble(t, "at each call", func(t *testing.T) {
		disk := faultfs.NewCrash(64 << 20)
		end := prepareMerge(t, disk)
		var closing atomic.Bool
		var calls atomic.Int64
		log := openLog(t, faultfs.NewFault(disk, func(op vfs.Op) error {
			if !closing.Load() || !op.Kind.Mutating() {
				return nil
			}
			if call := calls.Add(1); call%int64(min(stride(), 3)) == 0 {
				for seed := range uint64(4) {
					if err := checkOffsets(t.Context(), disk.PowerCut(faultfs.SurviveSeeded(uint64(call)<<8|seed)), 0, end+1); err != nil {
						t.Errorf("power cut at call %d (%s), seed %d: %v", call, op, seed, err)
					}
				}
			}
			return nil
		}))
		must.Succeed(t, appendOffset(t.Context(), log, 0))
		closing.Store(true)
		must.Succeed(t, log.Close(t.Context()))
		if m := storedManifest(t, disk); len(m.Compacted) != 1 {
			t.Errorf("merged %v", m.Compacted)
		}
	})
}

func TestNewWriterDuringAMerge(t *testing.T) {
	for at, reached := int64(1), true; reached; at += int64(min(stride(), 5)) {
		inBubble(t, fmt.Sprint("call ", at), func(t *testing.T) {
			disk := vfs.NewMem(0)
			end := prepareMerge(t, disk)
			var calls atomic.Int64
			var closing atomic.Bool
			log := openLog(t, faultfs.NewFault(disk, func(op vfs.Op) error {
				if closing.Load() && op.Kind.Mutating() && !op.After && calls.Add(1) == at {
					runOften(t, disk, 2, 0)
				}
				return nil
			}))
			must.Succeed(t, appendOffset(t.Context(), log, 0))
			closing.Store(true)
			_ = log.Close(t.Context()) // it may be fenced
			if reached = calls.Load() >= at; reached {
				end += 2
			}
			must.Succeed(t, checkOffsets(t.Context(), disk, 0, end+1))
		})
		reached = reached && !t.Failed() && at < 200
	}
}

func TestMergeWithoutSpaceLeavesTheLog(t *testing.T) {
	inBubble(t, "the write fails", func(t *testing.T) {
		disk := vfs.NewMem(3 << 20)
		runOften(t, disk, runsBeforeMerge+3, 100<<10)
		if m := storedManifest(t, disk); len(m.Compacted) > 0 {
			t.Errorf("merged %v", m.Compacted)
		}
		dir, err := disk.OpenDir("data/orders")
		must.Succeed(t, err)
		files, err := dir.List()
		must.Succeed(t, err)
		if i := slices.IndexFunc(files, func(e vfs.Entry) bool { return strings.Count(e.Name, ".") > 2 }); i >= 0 {
			t.Errorf("%s is left", files[i].Name)
		}
		must.Succeed(t, checkOffsets(t.Context(), disk, 0, runsBeforeMerge+3))
	})
}
