package enginetest_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func openLog(t *testing.T, filesystem vfs.FS, opts ...storage.LogOption) *storage.Log {
	t.Helper()
	log, err := storage.OpenLog(context.Background(), filesystem, "data/orders", opts...)
	must.Succeed(t, err)
	return log
}

func TestLogKeepsRecords(t *testing.T) {
	filesystem := vfs.NewMem(16 << 20)
	log := openLog(t, filesystem)
	at := time.UnixMilli(1234567890123)
	want := []storage.Record{
		{Key: []byte("k"), Value: []byte("v"), Timestamp: at, Headers: []batch.Header{{Key: "h", Value: []byte("x")}}},
		{Offset: 1, Value: []byte("no key"), Timestamp: at.Add(time.Millisecond)},
		{Offset: 2, Key: []byte("no value"), Timestamp: at},
	}
	first, err := log.Append(context.Background(), want[:2]...)
	must.Succeed(t, err)
	second, err := log.Append(context.Background(), want[2])
	must.Succeed(t, err)
	if first != 0 || second != 2 {
		t.Fatalf("offsets %d, %d", first, second)
	}
	must.Succeed(t, log.Close(context.Background()))
	log = openLog(t, filesystem)
	defer log.Close(context.Background())
	for from := range int64(4) {
		var got []storage.Record
		for r, err := range log.Read(from) {
			must.Succeed(t, err)
			got = append(got, r)
		}
		if fmt.Sprint(got) != fmt.Sprint(want[from:]) {
			t.Errorf("from %d: %v, want %v", from, got, want[from:])
		}
	}
	if start, end := log.Bounds(); start != 0 || end != 3 {
		t.Errorf("bounds %d, %d", start, end)
	}
	for _, err := range log.Read(4) {
		if !errors.Is(err, storage.ErrOffsetOutOfRange) {
			t.Errorf("read above the end: %v", err)
		}
	}
	if _, err := log.Append(context.Background()); !errors.Is(err, batch.ErrMalformed) || err.Error() != "append: no records" {
		t.Errorf("append without records: %v", err)
	}
}

func TestOffsetAt(t *testing.T) {
	ctx, disk, noon := t.Context(), vfs.NewMem(0), time.UnixMilli(1234567890123)
	at := func(seconds int) time.Time { return noon.Add(time.Duration(seconds) * time.Second) }
	log := openLog(t, disk, storage.WithConfig(storage.Config{SegmentBytes: 14}))
	expect := func(when time.Time, want int64) {
		t.Helper()
		if got, err := log.OffsetAt(ctx, when); got != want || err != nil {
			t.Errorf("offset at %v is %d, want %d; error %v", when.Sub(noon), got, want, err)
		}
	}
	expect(noon, 0)
	mustAppend(t, log, storage.Record{Timestamp: at(10)}, storage.Record{Timestamp: at(20).Add(time.Microsecond)})
	mustAppend(t, log, storage.Record{Timestamp: at(15)}, storage.Record{Timestamp: at(30)})
	for range 2 {
		expect(time.Time{}, 0)
		expect(at(10), 0)
		expect(at(15), 1)
		expect(at(20).Add(time.Microsecond), 1)
		expect(at(21), 3)
		expect(at(31), 4)
		must.Succeed(t, log.Close(ctx))
		expectError(t, errorOf(log.OffsetAt(ctx, noon)), storage.ErrClosed)
		log = openLog(t, disk)
	}
	defer log.Close(ctx)
	must.Succeed(t, log.Trim(ctx, 1))
	expect(noon, 1)
	must.Succeed(t, log.Trim(ctx, 4))
	expect(noon, 4)
}

func TestSizeCountsWholeSegments(t *testing.T) {
	log := openLog(t, vfs.NewMem(0), storage.WithConfig(storage.Config{SegmentBytes: 14}))
	defer log.Close(t.Context())
	empty := log.Size()
	record := storage.Record{Value: make([]byte, 1000)}
	mustAppend(t, log, record, record)
	segment := log.Size()
	mustAppend(t, log, record, record)
	both := log.Size()
	must.Succeed(t, log.Trim(t.Context(), 3))
	if empty != 0 || segment < 2000 || segment > 2200 || both != 2*segment || log.Size() != segment {
		t.Errorf("sizes are %d, %d and %d, and %d after Trim", empty, segment, both, log.Size())
	}
}

func TestStoppingALoopOverALog(t *testing.T) {
	log := openLog(t, vfs.NewMem(16<<20))
	defer log.Close(context.Background())
	for i := range 3 {
		_, err := log.Append(context.Background(), storage.Record{Value: fmt.Append(nil, i)}, storage.Record{})
		must.Succeed(t, err)
	}
	for name, records := range map[string]func(yield func(storage.Record, error) bool){"read": log.Read(0), "follow": log.Follow(context.Background(), 0)} {
		seen := 0
		for _, err := range records {
			must.Succeed(t, err)
			if seen++; seen == 3 {
				break
			}
		}
		if seen != 3 {
			t.Errorf("%s: %d records", name, seen)
		}
	}
}

func TestFollowWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		filesystem := vfs.NewMem(16 << 20)
		log := openLog(t, filesystem)
		got := make(chan string, 10)
		ended := make(chan error, 1)
		go func() {
			for r, err := range log.Follow(context.Background(), 0) {
				if err != nil {
					ended <- err
					return
				}
				got <- string(r.Value)
			}
		}()
		for i := range 3 {
			time.Sleep(time.Minute)
			_, err := log.Append(context.Background(), storage.Record{Value: fmt.Append(nil, i)})
			must.Succeed(t, err)
			if value := <-got; value != fmt.Sprint(i) {
				t.Fatalf("followed %s", value)
			}
		}
		must.Succeed(t, log.Close(context.Background()))
		if err := <-ended; !errors.Is(err, storage.ErrClosed) {
			t.Fatalf("follow ended with %v", err)
		}
	})
}

func TestFollowOfAClosedLogEnds(t *testing.T) {
	log := openLog(t, vfs.NewMem(16<<20))
	must.Succeed(t, log.Close(context.Background()))
	for _, err := range log.Follow(context.Background(), 0) {
		if !errors.Is(err, storage.ErrClosed) {
			t.Fatalf("follow ended with %v", err)
		}
	}
}

func TestFollowEndsWithItsContext(t *testing.T) {
	log := openLog(t, vfs.NewMem(16<<20))
	defer log.Close(context.Background())
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	for _, err := range log.Follow(ctx, 0) {
		if !errors.Is(err, context.Canceled) {
			t.Fatalf("follow ended with %v", err)
		}
	}
}

func TestSecondOpenFencesTheFirst(t *testing.T) {
	filesystem := vfs.NewMem(16 << 20)
	first := openLog(t, filesystem)
	_, err := first.Append(context.Background(), storage.Record{Value: []byte("a")})
	must.Succeed(t, err)
	second := openLog(t, filesystem)
	defer second.Close(context.Background())
	if _, err := first.Append(context.Background(), storage.Record{Value: []byte("lost")}); !errors.Is(err, storage.ErrFenced) {
		t.Fatalf("append of the first: %v", err)
	}
	if err := first.Close(context.Background()); !errors.Is(err, storage.ErrFenced) {
		t.Fatalf("close of the first: %v", err)
	}
	for r, err := range second.Read(0) {
		must.Succeed(t, err)
		if string(r.Value) != "a" {
			t.Fatalf("read %s", r.Value)
		}
	}
}

func TestOpenLogCreatesOnlyWhatNeverWas(t *testing.T) {
	filesystem := vfs.NewMem(16 << 20)
	must.Succeed(t, filesystem.MkdirAll("data/orders")) // made, and then the power failed
	log := openLog(t, filesystem)
	_, err := log.Append(context.Background(), storage.Record{})
	must.Succeed(t, err)
	must.Succeed(t, log.Close(context.Background()))
	dir, err := filesystem.OpenDir("data/orders")
	must.Succeed(t, err)
	defer dir.Close()
	entries, err := dir.List()
	must.Succeed(t, err)
	for _, entry := range entries {
		if entry.Name == "manifest.00000000" || entry.Name == "manifest.00000001" {
			must.Succeed(t, dir.Remove(entry.Name))
		}
	}
	if _, err := storage.OpenLog(context.Background(), filesystem, "data/orders"); !errors.Is(err, storage.ErrNoManifest) {
		t.Fatalf("a log without manifests: %v", err)
	}
}

func TestLogReportsDamage(t *testing.T) {
	b := newBench(t, vfs.NewMem(16<<20), storage.Options{})
	p := b.take()
	appendDurable(t, p, records(t, "a", 1, 1000))
	must.Succeed(t, p.Handover(context.Background()))
	b.flip(b.logs()[0], -1)
	log, err := storage.OpenLog(context.Background(), b.fs, "p")
	must.Succeed(t, err)
	defer log.Close(context.Background())
	for _, err := range log.Read(0) {
		if !isCorruption(err) {
			t.Fatalf("read of a damaged record: %v", err)
		}
	}
}

// A log is a program's own data: nothing of it goes before the program says so, however old it is.
func TestLogKeepsRecordsForGood(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := openLog(t, vfs.NewMem(16<<20), storage.WithOptions(storage.Options{RetentionInterval: time.Minute}))
		defer log.Close(context.Background())
		_, err := log.Append(context.Background(), storage.Record{Value: []byte("v"), Timestamp: time.Now().AddDate(-20, 0, 0)})
		must.Succeed(t, err)
		time.Sleep(2 * time.Minute)
		if start, end := log.Bounds(); start != 0 || end != 1 {
			t.Errorf("bounds %d, %d", start, end)
		}
	})
}

// What was trimmed is gone at once and for good, whatever becomes of the process.
func TestTrim(t *testing.T) {
	filesystem := vfs.NewMem(16 << 20)
	log := openLog(t, filesystem)
	_, err := log.Append(context.Background(), make([]storage.Record, 5)...)
	must.Succeed(t, err)
	for _, step := range []struct {
		below, start int64
		err          error
	}{{-1, 0, storage.ErrOffsetOutOfRange}, {0, 0, nil}, {3, 3, nil}, {2, 3, nil}, {6, 3, storage.ErrOffsetOutOfRange}, {5, 5, nil}} {
		if err := log.Trim(context.Background(), step.below); !errors.Is(err, step.err) {
			t.Fatalf("trim below %d: %v, want %v", step.below, err, step.err)
		}
		defer log.Close(context.Background())
		log = openLog(t, filesystem) // as if the last owner had been killed
		if start, end := log.Bounds(); start != step.start || end != 5 {
			t.Fatalf("bounds %d, %d after a trim below %d", start, end, step.below)
		}
	}
	must.Succeed(t, log.Close(context.Background()))
}

// Both options reach the engine: what may go goes, and in the next minute, not in the five that are
// usual.
func TestLogOptions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		config := storage.DefaultConfig()
		config.RetentionAge, config.RetentionBytes = -1, 0
		log := openLog(t, vfs.NewMem(16<<20), storage.WithConfig(config), storage.WithOptions(storage.Options{RetentionInterval: time.Minute}))
		defer log.Close(context.Background())
		_, err := log.Append(context.Background(), storage.Record{Value: []byte("v")})
		must.Succeed(t, err)
		time.Sleep(2 * time.Minute)
		synctest.Wait()
		if start, end := log.Bounds(); start != 1 || end != 1 {
			t.Errorf("bounds %d, %d after retention", start, end)
		}
	})
}
