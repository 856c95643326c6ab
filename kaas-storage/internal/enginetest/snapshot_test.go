package enginetest_test

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func inDirectory(filesystem vfs.FS, name string) storage.SnapshotOptions {
	return storage.SnapshotOptions{Dir: func(*storage.Partition) (vfs.Dir, error) {
		if err := filesystem.MkdirAll(name); err != nil {
			return nil, err
		}
		return filesystem.OpenDir(name)
	}}
}

// cutNow returns a released snapshot of p, to be linked into the directory name.
func (b *bench) cutNow(p *storage.Partition, name string) *storage.Snapshot {
	b.t.Helper()
	s := b.engine.Hold([]*storage.Partition{p}, inDirectory(b.fs, name))
	b.t.Cleanup(s.Drop)
	must.Succeed(b.t, s.Release())
	return s
}

func (b *bench) takeIn(filesystem vfs.FS, name string) *storage.Partition {
	b.t.Helper()
	dir, err := filesystem.OpenDir(name)
	must.Succeed(b.t, err)
	p, err := b.engine.Take(context.Background(), dir, storage.TakeOptions{Label: name, Config: b.config})
	must.Succeed(b.t, err)
	return p
}

// countedBytes checks that the directory has exactly the listed files, and returns their contents.
func countedBytes(t testing.TB, filesystem vfs.FS, name string, linked storage.SnapshotPartition) (contents []string) {
	t.Helper()
	dir, err := filesystem.OpenDir(name)
	must.Succeed(t, err)
	defer dir.Close()
	entries, err := dir.List()
	must.Succeed(t, err)
	if !slices.EqualFunc(entries, linked.Files, func(e vfs.Entry, f storage.SnapshotFile) bool { return e.Name == f.Name }) {
		t.Fatalf("the directory has %v, the result %v", entries, linked.Files)
	}
	for _, file := range linked.Files {
		data, err := vfs.ReadFile(dir, file.Name, 1<<30)
		must.Succeed(t, err)
		if size := int64(len(data)); size < file.Size || size > file.Size && !file.MayBeLonger {
			t.Fatalf("%+v has %d bytes", file, size)
		}
		if strings.HasPrefix(file.Name, "manifest.") && *file.Checksum != crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)) {
			t.Fatalf("%s has another checksum", file.Name)
		}
		contents = append(contents, fmt.Sprintf("%s: %x", file.Name, data[:file.Size]))
	}
	return contents
}

func expectLines(t testing.TB, what string, got, want []string) {
	t.Helper()
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			t.Fatalf("%s:\nwas %s\nis  %s", what, want[i], got[i])
		}
	}
	if len(got) != len(want) {
		t.Fatalf("%s: %d lines, want %d", what, len(got), len(want))
	}
}

func TestSnapshotHasTheStateOfItsInstant(t *testing.T) {
	for seed := range uint64(40) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { compareSnapshot(t, seed) })
		})
	}
}

func compareSnapshot(t *testing.T, seed uint64) {
	random, disk := rand.New(rand.NewPCG(seed, 1)), faultfs.NewCrash(0)
	b := newBench(t, disk, storage.Options{RetentionInterval: -1, CompactionInterval: -1})
	b.config.SegmentBytes, b.config.IndexInterval = int64(150+random.IntN(1500)), random.IntN(300)
	b.config.Compact, b.config.VerifyTransactions = random.IntN(2) == 0, false
	h := newHistory(t, random)
	p := h.extend(b.take(), random.IntN(60), b.take)
	bounds := p.Offsets()
	epoch := p.EpochForOffset(bounds.LogEnd - 1) // an epoch without records ends with its leader
	instant, s := view(t, p, epoch), b.cutNow(p, "snapshot")
	h.extend(p, random.IntN(20), nil)
	if seed%4 == 0 {
		must.Succeed(t, p.Handover(t.Context()))
	}
	linked, err := s.Link(t.Context(), p)
	must.Succeed(t, err)
	if linked.LogStart != bounds.LogStart || linked.LocalStart != bounds.LogStart || linked.LogEnd != bounds.LogEnd {
		t.Errorf("the snapshot has %+v, the log had %+v", linked, bounds)
	}
	stored := countedBytes(t, disk, "snapshot", linked)

	// Neither a crash nor the later life of the log changes the snapshot.
	p.Abandon()
	disk = disk.PowerCut(faultfs.SurviveSeeded(seed))
	b.fs = disk
	p = h.extend(b.take(), 20, b.take)
	expectLines(t, "files", countedBytes(t, disk, "snapshot", linked), stored)

	// Nor does the life of the snapshot change the log.
	live, clone := view(t, p, p.Epoch()), b.takeIn(disk, "snapshot")
	expectLines(t, "snapshot", view(t, clone, epoch), instant)
	for range 3 {
		appendDurable(t, clone, stamped(t, 1100))
		must.Succeed(t, clone.Compact(t.Context()))
		clone.Abandon()
		clone = b.takeIn(disk, "snapshot")
	}
	synctest.Wait()
	expectLines(t, "log", view(t, p, p.Epoch()), live)
}

func TestHoldStopsEveryChange(t *testing.T) {
	changes := map[string]func(*testing.T, *storage.Partition) error{
		"Append": func(t *testing.T, p *storage.Partition) error {
			_, err := p.Append(stamped(t, 1), storage.AppendOptions{})
			return err
		},
		"AppendMarker": func(_ *testing.T, p *storage.Partition) error {
			_, err := p.AppendMarker(storage.MarkerAppend{ProducerID: 1})
			return err
		},
		"DeleteRecords": func(t *testing.T, p *storage.Partition) error {
			_, err := p.DeleteRecords(t.Context(), -1)
			return err
		},
		"Handover": func(t *testing.T, p *storage.Partition) error { return p.Handover(t.Context()) },
	}
	for _, end := range []struct {
		name             string
		do               func(*storage.Snapshot, *storage.Partition)
		ofChange, ofLink error
	}{
		{"release", func(s *storage.Snapshot, _ *storage.Partition) { _ = s.Release() }, nil, nil},
		{"expiry", func(*storage.Snapshot, *storage.Partition) { time.Sleep(time.Millisecond) }, nil, storage.ErrHoldExpired},
		{"drop", func(s *storage.Snapshot, _ *storage.Partition) { s.Drop() }, nil, storage.ErrClosed},
		{"abandon", func(_ *storage.Snapshot, p *storage.Partition) { p.Abandon() }, storage.ErrClosed, storage.ErrClosed},
	} {
		for name, change := range changes {
			t.Run(name+"/"+end.name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					b := newBench(t, vfs.NewMem(0), storage.Options{})
					p := b.take()
					appendDurable(t, p, records(t, "a", 2, 1))
					s := b.engine.Hold([]*storage.Partition{p}, inDirectory(b.fs, "snapshot"))
					defer s.Drop()
					result := make(chan error, 1)
					go func() { result <- change(t, p) }()
					time.Sleep(249 * time.Millisecond)
					if _, err := s.Link(t.Context(), p); err == nil || len(result) > 0 || len(readAll(t, p, 0)) != 2 {
						t.Fatalf("during the hold, Link returns %v, and %d changes have ended", err, len(result))
					}
					end.do(s, p)
					synctest.Wait()
					if len(result) == 0 {
						t.Fatal("the change still waits")
					}
					if err := <-result; !errors.Is(err, end.ofChange) {
						t.Errorf("the change returns %v, want %v", err, end.ofChange)
					}
					if err := s.Release(); end.ofChange == nil && !errors.Is(err, end.ofLink) {
						t.Errorf("Release returns %v, want %v", err, end.ofLink)
					}
					if _, err := s.Link(t.Context(), p); !errors.Is(err, end.ofLink) {
						t.Fatalf("Link returns %v, want %v", err, end.ofLink)
					}
					if end.ofLink == nil {
						expectLines(t, "snapshot", readAll(t, b.takeIn(b.fs, "snapshot"), 0), []string{"a-0", "a-1"})
					}
				})
			})
		}
	}
}

func TestOverlappingSnapshotsKeepTheirInstants(t *testing.T) {
	b := newBench(t, vfs.NewMem(0), storage.Options{})
	p := b.take()
	var snapshots []*storage.Snapshot
	for i := range 3 {
		snapshots = append(snapshots, b.cutNow(p, fmt.Sprint("snapshot", i)))
		appendDurable(t, p, records(t, "a", 1, 1))
	}
	_, err := p.DeleteRecords(t.Context(), -1)
	must.Succeed(t, err)
	for i, s := range snapshots {
		_, err := s.Link(t.Context(), p)
		must.Succeed(t, err)
		if values := readAll(t, b.takeIn(b.fs, fmt.Sprint("snapshot", i)), 0); len(values) != i {
			t.Errorf("snapshot %d has %v", i, values)
		}
	}
}

func TestSnapshotRefusesMisuse(t *testing.T) {
	b := newBench(t, vfs.NewMem(0), storage.Options{})
	p := b.take()
	for want, partitions := range map[string][]*storage.Partition{"Dir is nil": {p, p}, "does not have": nil} {
		s := b.engine.Hold(partitions, storage.SnapshotOptions{MaxHold: time.Hour})
		must.Succeed(t, s.Release())
		if _, err := s.Link(t.Context(), p); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error is %v, want %q", err, want)
		}
		s.Drop()
		appendDurable(t, p, records(t, "a", 1, 1))
	}
}

func TestSnapshotOfATieredLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTiered(t)
		f.upload(10, 20, 30)
		s := f.broker.engine.Hold([]*storage.Partition{f.Partition}, inDirectory(f.broker.fs, "snapshot"))
		defer s.Drop()
		must.Succeed(t, s.Release())
		f.upload(40, 50) // evicts the file that was local at the instant
		f.has("0 4 5 5")
		linked, err := s.Link(t.Context(), f.Partition)
		f.is("0 2 3 <nil>", linked.LogStart, linked.LocalStart, linked.LogEnd, err)
		f.Abandon()
		f.options.Path = "snapshot"
		f.take()
		f.serves(f.log[:3]...)
	})
}

func TestReplacedLeaderMakesNoSnapshot(t *testing.T) {
	b := newBench(t, vfs.NewMem(0), storage.Options{})
	old := b.take()
	appendDurable(t, b.take(), records(t, "a", 1, 1))
	if _, err := b.cutNow(old, "snapshot").Link(t.Context(), old); !errors.Is(err, storage.ErrFenced) {
		t.Errorf("Link returns %v", err)
	}
}

// A link that fails or hangs at any call lets the waiting maintenance go on, and one that succeeds
// is whole.
func TestFaultAtEveryCallOfALink(t *testing.T) {
	hang := errors.New("hang")
	for _, fault := range []struct {
		err, want error
		after     bool
	}{
		{err: syscall.EMLINK, want: syscall.EMLINK},
		{err: syscall.ENOSPC, want: storage.ErrStorageFull},
		{err: syscall.EEXIST, want: syscall.EEXIST, after: true},
		{err: hang, want: storage.ErrStalled},
	} {
		for call, reached := int64(1), true; reached; call++ {
			synctest.Test(t, func(t *testing.T) {
				var calls atomic.Int64
				var failed atomic.Uint32
				b := newBench(t, faultfs.NewFault(vfs.NewMem(0), func(op vfs.Op) error {
					if !strings.HasPrefix(op.Path, "snapshot") && op.Kind != vfs.OpLink || !op.Kind.Mutating() || op.After != fault.after || calls.Add(1) != call {
						return nil
					}
					if failed.Store(uint32(op.Kind)); errors.Is(fault.err, hang) {
						time.Sleep(45 * time.Second)
						return nil
					}
					return fault.err
				}), storage.Options{})
				b.config.SegmentBytes, b.config.IndexInterval = 400, 1
				p := b.take()
				for range 6 {
					appendDurable(t, p, records(t, "a", 1, 1))
				}
				values, s := readAll(t, p, 0), b.cutNow(p, "snapshot")
				_, err := p.DeleteRecords(t.Context(), -1)
				must.Succeed(t, err)
				appendDurable(t, p, records(t, "b", 1, 1))
				_, err = s.Link(t.Context(), p)
				calls.Store(call) // no fault in the takeover below
				want := fault.want
				if reached = failed.Load() != 0; !reached || fault.after && vfs.OpKind(failed.Load()) == vfs.OpLink {
					want = nil
				}
				if !errors.Is(err, want) {
					t.Fatalf("%v at call %d: Link returns %v, want %v", fault.err, call, err, want)
				}
				if err == nil {
					expectLines(t, "snapshot", readAll(t, b.takeIn(b.fs, "snapshot"), 0), values)
				}
			})
		}
	}
}

func TestSnapshotDoesWithoutARemovedIndex(t *testing.T) {
	for _, suffix := range []string{".index", ".timeindex", ".log"} {
		b := newBench(t, vfs.NewMem(0), storage.Options{})
		b.config.IndexInterval = 1
		p := b.take()
		for range 3 {
			appendDurable(t, p, records(t, "a", 1, 1))
		}
		name := fmt.Sprintf("%020d.%08x%s", 0, p.Epoch(), suffix)
		must.Succeed(t, p.Handover(t.Context()))
		p = b.take()
		must.Succeed(t, b.dir().Remove(name))
		linked, err := b.cutNow(p, "snapshot").Link(t.Context(), p)
		if (err != nil) != (suffix == ".log") {
			t.Fatalf("without %s, Link returns %v", name, err)
		}
		if err == nil {
			countedBytes(t, b.fs, "snapshot", linked)
			expectLines(t, suffix, readAll(t, b.takeIn(b.fs, "snapshot"), 0), []string{"a-0", "a-0", "a-0"})
		}
	}
}

func TestSnapshotCopiesOnlyASmallActiveSegment(t *testing.T) {
	for _, test := range []struct{ batches, written, segments int }{{10, 10, 1}, {20, 0, 2}} {
		const size = 64 << 10
		var written atomic.Int64
		b := newBench(t, faultfs.NewFault(vfs.NewMem(0), func(op vfs.Op) error {
			if op.Path == "snapshot" && op.After {
				written.Add(op.Size)
			}
			return nil
		}), storage.Options{})
		builder := batch.NewBuilder()
		builder.Add(1, nil, make([]byte, size))
		large, err := builder.Build()
		must.Succeed(t, err)
		p := b.take()
		for range test.batches {
			appendDurable(t, p, large)
		}
		s := b.cutNow(p, "snapshot")
		appendDurable(t, p, large)
		_, err = s.Link(t.Context(), p)
		must.Succeed(t, err)
		entries, err := b.dir().List()
		must.Succeed(t, err)
		logs := slices.DeleteFunc(entries, func(e vfs.Entry) bool { return !strings.HasSuffix(e.Name, ".log") })
		if got := int(written.Load() / size); got != test.written || len(logs) != test.segments {
			t.Errorf("%+v: %d batches are copied, and the log has %v", test, got, logs)
		}
	}
}

// A takeover copies the tail after the recovery point, and frees its space in the old segment.
func TestTakeoverTruncatesNoLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, faultfs.NewCrash(0), storage.Options{})
		p := b.take()
		for i := range 60 {
			appendDurable(t, p, records(t, strings.Repeat("a", 1000), 64, 1))
			if i == 10 {
				time.Sleep(time.Minute) // the recovery point moves into the segment
			}
		}
		linked, err := b.cutNow(p, "snapshot").Link(t.Context(), p)
		must.Succeed(t, err)
		p.Abandon()
		b.take()
		synctest.Wait()
		countedBytes(t, b.fs, "snapshot", linked)
	})
}

func TestTheNextAppendLeavesALinkAlone(t *testing.T) {
	var truncations atomic.Int32
	fs := faultfs.NewFault(vfs.NewMem(0), func(op vfs.Op) error {
		if op.Kind == vfs.OpTruncate && !op.After {
			truncations.Add(1)
		}
		return nil
	})
	log, err := storage.OpenLog(t.Context(), fs, "orders")
	must.Succeed(t, err)
	defer log.Close(t.Context())
	for range 300 { // small writes, which get zeros ahead
		_, err := log.Append(t.Context(), storage.Record{Value: make([]byte, 4<<10)})
		must.Succeed(t, err)
	}
	must.Succeed(t, log.Snapshot(t.Context(), "first"))
	must.Succeed(t, log.Snapshot(t.Context(), "second"))
	linked := truncations.Load()
	_, err = log.Append(t.Context(), storage.Record{})
	must.Succeed(t, err)
	if later := truncations.Load() - linked; linked != 1 || later != 0 {
		t.Errorf("%d truncations before the links, and %d after them; want only one before", linked, later)
	}
}

func TestLinksArePaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const partitions, rate = 50, 200
		var calls atomic.Int64
		b := newBench(t, faultfs.NewFault(vfs.NewMem(0), func(op vfs.Op) error {
			if op.After {
				calls.Add(1)
			}
			return nil
		}), storage.Options{IdleAfter: time.Hour})
		var all []*storage.Partition
		for i := range partitions {
			log, err := storage.OpenLog(t.Context(), b.fs, fmt.Sprint("log", i))
			must.Succeed(t, err)
			must.Succeed(t, log.Close(t.Context()))
			all = append(all, b.takeIn(b.fs, fmt.Sprint("log", i)))
			appendDurable(t, all[i], records(t, "a", 1, 1))
		}
		s := b.engine.Hold(all, storage.SnapshotOptions{CallsPerSecond: rate, Dir: func(p *storage.Partition) (vfs.Dir, error) {
			return inDirectory(b.fs, "snapshot-"+p.Label()).Dir(p)
		}})
		defer s.Drop()
		must.Succeed(t, s.Release())
		began, before := time.Now(), calls.Load()
		for _, p := range all {
			_, err := s.Link(t.Context(), p)
			must.Succeed(t, err)
		}
		if got := float64(calls.Load()-before) / time.Since(began).Seconds(); got < rate*0.75 || got > rate*1.25 {
			t.Errorf("%.0f calls a second, want about %d", got, rate)
		}
	})
}

func TestSnapshotOfAMirror(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, vfs.NewMem(0), storage.Options{})
		dir, err := inDirectory(b.fs, "mirror").Dir(nil)
		must.Succeed(t, err)
		must.Succeed(t, errors.Join(storage.InitFollowingPartition(dir, 100), dir.Close()))
		p := b.takeIn(b.fs, "mirror")
		_, _, err = p.AppendMirrored(sourceBatch(10, 1))
		must.Succeed(t, err)
		state, s := p.Mirror(), b.engine.Hold([]*storage.Partition{p}, inDirectory(b.fs, "snapshot"))
		defer s.Drop()
		go func() {
			if _, _, err := p.AppendMirrored(sourceBatch(20, 2)); err != nil {
				t.Error(err)
			}
		}()
		synctest.Wait()
		must.Succeed(t, s.Release())
		synctest.Wait()
		must.Succeed(t, p.Promote(t.Context()))
		_, err = s.Link(t.Context(), p)
		must.Succeed(t, err)
		if got := b.takeIn(b.fs, "snapshot").Mirror(); got != state {
			t.Errorf("the snapshot has %+v, want %+v", got, state)
		}
	})
}
