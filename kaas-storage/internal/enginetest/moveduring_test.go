package enginetest_test

import (
	"context"
	"errors"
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

// Whatever happens to the log while it is copied is in the copy, or gone from it.
func TestLogChangesDuringAMove(t *testing.T) {
	config := storage.DefaultConfig()
	config.SegmentBytes, config.IndexInterval, config.RetentionAge = 200, 1, -1
	for name, during := range map[string]func(l *ledger, p *storage.Partition) error{
		"appends": func(l *ledger, p *storage.Partition) error {
			return errors.Join(l.step(p, 100), l.beginStep(p, 101), l.step(p, 102), l.endStep(p, 103), l.step(p, 104))
		},
		"deleted records":         func(l *ledger, p *storage.Partition) error { return l.deleteStep(p, 100) },
		"deletion of all records": func(l *ledger, p *storage.Partition) error { return l.deleteRecords(p, p.Offsets().HighWatermark) },
		"retention":               func(l *ledger, p *storage.Partition) error { return errors.Join(l.retainStep(p, 100), l.step(p, 101)) },
		"a recovery point":        func(l *ledger, p *storage.Partition) error { return errors.Join(l.step(p, 100), idleStep(p, 101)) },
		"compaction":              func(l *ledger, p *storage.Partition) error { return l.compactStep(p, 100) },
		"compaction, deleted records": func(l *ledger, p *storage.Partition) error {
			return errors.Join(l.compactStep(p, 100), l.deleteStep(p, 101))
		},
	} {
		t.Run(name, func(t *testing.T) {
			for file := int64(1); file <= 3; file++ { // the copying of which it meets
				synctest.Test(t, func(t *testing.T) {
					l, config := newLedger(), config
					if strings.HasPrefix(name, "compaction") {
						l, config.Compact = newCompactedLedger(), true
					}
					memory := faultfs.NewCrash(64 << 20)
					must.Succeed(t, create(memory))
					l.exists = true
					other, err := openOther(vfs.NewMem(1 << 20))
					must.Succeed(t, err)
					engine, err := storage.NewEngine(storage.Options{RetentionInterval: time.Minute, CompactionInterval: -1, IODeadline: time.Hour})
					must.Succeed(t, err)
					defer engine.Close()
					p, err := takeFrom(engine, memory, config)
					must.Succeed(t, err)
					for step := range 6 {
						must.Succeed(t, l.step(p, step))
					}
					must.Succeed(t, idleStep(p, 0))
					var made atomic.Int64
					filesystem := faultfs.NewFault(memory, func(op vfs.Op) error {
						if op.Kind == vfs.OpCreate && strings.HasSuffix(op.Name, ".log") && !op.After && made.Add(1) == file {
							return during(l, p)
						}
						return nil
					})
					must.Succeed(t, move(filesystem, p, storage.MoveOptions{Volume: other}))
					if made.Load() < file {
						t.Fatalf("only %d log files were copied", made.Load())
					}
					p.Abandon()
					<-p.Closed()
					must.Succeed(t, l.verify(memory, config))
				})
			}
		})
	}
}

// A move that fails leaves the partition served, and no append waits for the volume that
// hangs.
func TestPartitionOutlivesAFailedMove(t *testing.T) {
	type world struct {
		source, target *faulty
		hang           vfs.Hook // never returns before the end of the test
	}
	on := func(kind vfs.OpKind, hook vfs.Hook) vfs.Hook {
		return func(op vfs.Op) error {
			if op.Kind == kind && !op.After {
				return hook(op)
			}
			return nil
		}
	}
	for _, c := range []struct {
		name   string
		spoil  func(w world)
		want   error
		within time.Duration
		paused bool // when it hangs
	}{
		{"target is full", func(w world) { w.target.set(on(vfs.OpWriteAt, func(vfs.Op) error { return syscall.ENOSPC })) }, storage.ErrStorageFull, 0, false},
		{"target fails", func(w world) { w.target.set(on(vfs.OpSync, func(vfs.Op) error { return syscall.EIO })) }, syscall.EIO, 0, false},
		{"target hangs", func(w world) { w.target.set(on(vfs.OpWriteAt, w.hang)) }, storage.ErrStalled, 30 * time.Second, false},
		{"target hangs at the last step", func(w world) { w.target.set(on(vfs.OpRename, w.hang)) }, storage.ErrStalled, 5 * time.Second, true},
		{"source hangs", func(w world) { w.source.set(on(vfs.OpReadAt, w.hang)) }, storage.ErrStalled, 30 * time.Second, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				release := make(chan struct{})
				w := world{newFaulty(64 << 20), newFaulty(64 << 20), func(vfs.Op) error { <-release; return nil }}
				b := newBench(t, w.source, storage.Options{RetentionInterval: -1})
				defer close(release)
				other, err := openOther(w.target)
				must.Succeed(t, err)
				p := b.take()
				appendDurable(t, p, records(t, "a", 3, 1000))
				c.spoil(w)
				result, began := make(chan error), time.Now()
				go func() { result <- move(w.target, p, storage.MoveOptions{Volume: other}) }()
				synctest.Wait()
				if !c.paused {
					appendDurable(t, p, records(t, "b", 1, 1000))
				}
				if took := time.Since(began); took != 0 {
					t.Errorf("an append has waited for %v", took)
				}
				if err := <-result; !errors.Is(err, c.want) || time.Since(began) != c.within {
					t.Errorf("after %v: %v", time.Since(began), err)
				}
				appendDurable(t, p, records(t, "c", 1, 1000))
				must.Succeed(t, p.Err())
			})
		})
	}
}

func TestMoveWithoutSpace(t *testing.T) {
	b := newBench(t, vfs.NewMem(64<<20), storage.Options{RetentionInterval: -1})
	p := b.take()
	appendDurable(t, p, large(t, 2<<20))
	target := vfs.NewMem(2 << 20)
	other, err := openOther(target)
	must.Succeed(t, err)
	if err := move(target, p, storage.MoveOptions{Volume: other}); !errors.Is(err, storage.ErrStorageFull) {
		t.Fatalf("move: %v", err)
	}
	usage, err := target.Usage()
	must.Succeed(t, err)
	if used := usage.Total - usage.Free; used > 1<<20 {
		t.Errorf("%d bytes were copied that cannot fit", used)
	}
	appendDurable(t, p, records(t, "a", 1, 1000))
}

func large(t *testing.T, size int) batch.Batch {
	t.Helper()
	builder := batch.NewBuilder()
	builder.Add(1000, nil, make([]byte, size))
	b, err := builder.Build()
	must.Succeed(t, err)
	return b
}

// The copying keeps to its bound, tells how far it is, and ends with its context.
func TestPaceOfAMove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		memory := vfs.NewMem(64 << 20)
		b := newBench(t, memory, storage.Options{RetentionInterval: -1})
		other, err := openOther(memory)
		must.Succeed(t, err)
		p := b.take()
		for range 10 {
			appendDurable(t, p, large(t, 1<<20))
		}
		var copied, total int64
		options := storage.MoveOptions{Volume: other, BytesPerSecond: 1 << 20, Progress: func(c, of int64) { copied, total = c, of }}
		began := time.Now()
		ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
		defer cancel()
		options.Dir, err = makeCopy(memory, p.Epoch())
		must.Succeed(t, err)
		if err := p.Move(ctx, options); !errors.Is(err, context.DeadlineExceeded) || time.Since(began) != 3*time.Second {
			t.Fatalf("after %v: %v", time.Since(began), err)
		}
		if copied < 3<<20 || copied > 4<<20 || total != p.Size() {
			t.Errorf("%d bytes of %d copied", copied, total)
		}
		must.Succeed(t, p.Err())
		began = time.Now()
		must.Succeed(t, move(memory, p, options))
		if took := time.Since(began); took < 10*time.Second || took > 11*time.Second {
			t.Errorf("10 MiB took %v", took)
		}
		if copied != total || copied < p.Size() {
			t.Errorf("%d bytes of %d copied", copied, total)
		}
	})
}
