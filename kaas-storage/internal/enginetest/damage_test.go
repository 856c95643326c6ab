package enginetest_test

import (
	"context"
	"errors"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// damagedBench has three segments, and a leader whose read has found damage in the first.
func damagedBench(t *testing.T) (b *bench, p *storage.Partition, file string) {
	b = newBench(t, vfs.NewMem(64<<20), storage.Options{RetentionInterval: -1})
	b.config.SegmentBytes = 1
	p = b.take()
	for range 3 {
		appendDurable(t, p, records(t, "a", 1, 1000))
	}
	must.Succeed(t, p.Handover(context.Background()))
	file = b.logs()[0]
	b.flip(file, -1)
	p = b.take()
	if _, err := p.Read(0, storage.ReadOptions{MaxBytes: 1 << 20}); err == nil || p.Damage() == nil {
		t.Fatalf("the read gives %v, and the damage is %v", err, p.Damage())
	}
	return b, p, file
}

func TestDamageOutlivesTheLeadership(t *testing.T) {
	ctx := context.Background()
	repair := func(b *bench, p *storage.Partition) {
		must.Succeed(b.t, p.Handover(ctx))
		p, err := b.engine.Take(ctx, b.dir(), storage.TakeOptions{Label: "p", Config: b.config, Repair: true})
		must.Succeed(b.t, err)
		p.Abandon()
	}
	for name, c := range map[string]struct {
		end      func(b *bench, p *storage.Partition, file string)
		reported bool
	}{
		"a handover": {func(b *bench, p *storage.Partition, _ string) { must.Succeed(b.t, p.Handover(ctx)) }, true},
		"two crashes": {func(b *bench, p *storage.Partition, _ string) {
			synctest.Wait()
			p.Abandon()
			b.take().Abandon()
		}, true},
		"a checkpoint": {func(b *bench, p *storage.Partition, _ string) {
			appendDurable(b.t, p, records(b.t, "b", 1, 1000))
			must.Succeed(b.t, p.Handover(ctx))
		}, true},
		"a move": {func(b *bench, p *storage.Partition, _ string) {
			other, err := openOther(b.fs)
			must.Succeed(b.t, err)
			must.Succeed(b.t, move(b.fs, p, storage.MoveOptions{Volume: other}))
			p.Abandon()
		}, true},
		"a repair": {func(b *bench, p *storage.Partition, _ string) { repair(b, p) }, false},
		"a repair of a restored file": {func(b *bench, p *storage.Partition, file string) {
			b.flip(file, -1)
			repair(b, p)
		}, false},
		"the deletion of the records": {func(b *bench, p *storage.Partition, _ string) {
			_, err := p.DeleteRecords(ctx, 1)
			must.Succeed(b.t, err)
			p.Abandon()
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b, p, file := damagedBench(t)
				c.end(b, p, file)
				damage, reported := errors.AsType[*storage.CorruptionError](b.takeMoved().Damage())
				if reported != c.reported || reported && (damage.File != file || strings.HasPrefix(damage.Dir, "p.") != (name == "a move")) {
					t.Errorf("the next leader reports %v", damage)
				}
			})
		})
	}
}

// A mount can answer ENOENT for a moment, and work again when the leader checks its claim.
func TestOnlyAFileThatStaysMissingIsDamage(t *testing.T) {
	for name, c := range map[string]struct {
		opens   []error // the answers to the opens of a segment; later opens succeed
		damaged bool
	}{
		"missing once":         {[]error{syscall.ENOENT}, false},
		"missing, then failed": {[]error{syscall.ENOENT, syscall.EIO}, false},
		"missing twice":        {[]error{syscall.ENOENT, syscall.ENOENT}, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var answers []error
				b := newBench(t, faultfs.NewFault(vfs.NewMem(64<<20), func(op vfs.Op) (err error) {
					if op.Kind == vfs.OpOpen && !op.After && strings.HasSuffix(op.Name, ".log") && len(answers) > 0 {
						err, answers = answers[0], answers[1:]
					}
					return err
				}), storage.Options{RetentionInterval: -1})
				b.config.SegmentBytes = 1
				p := b.take()
				for range 3 {
					appendDurable(t, p, records(t, "a", 1, 1000))
				}
				must.Succeed(t, p.Handover(context.Background()))
				p = b.take()
				synctest.Wait()
				answers = c.opens
				_, err := p.Read(0, storage.ReadOptions{MaxBytes: 1 << 20})
				if _, damaged := errors.AsType[*storage.CorruptionError](err); err == nil || damaged != c.damaged {
					t.Errorf("the read gives %v", err)
				}
				answers = nil
				section, err := p.Read(0, storage.ReadOptions{MaxBytes: 1 << 20})
				must.Succeed(t, err)
				section.Release()
				must.Succeed(t, p.Handover(context.Background()))
				if err := b.take().Damage(); (err != nil) != c.damaged {
					t.Errorf("the next leader reports %v", err)
				}
			})
		})
	}
}

// A takeover verifies the tail itself, so it does not inherit what a read has found there.
func TestDamageOfTheTailIsNotInherited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, vfs.NewMem(64<<20), storage.Options{RetentionInterval: -1})
		p := b.take()
		appendDurable(t, p, records(t, "a", 1, 1000))
		b.flip(b.logs()[0], 65)
		if _, err := p.Read(0, storage.ReadOptions{MaxBytes: 1 << 20}); p.Damage() == nil {
			t.Fatalf("the read gives %v", err)
		}
		synctest.Wait()
		p.Abandon()
		b.flip(b.logs()[0], 65)
		if err := b.take().Damage(); err != nil {
			t.Error(err)
		}
	})
}

func TestMoveKeepsSavedFiles(t *testing.T) {
	b := newBench(t, vfs.NewMem(64<<20), storage.Options{RetentionInterval: -1})
	other, err := openOther(b.fs)
	must.Succeed(t, err)
	p := b.take()
	appendDurable(t, p, records(t, "a", 1, 1000))
	saved := map[string]string{"0.log.760.saved": "damaged", "0.log.replaced.saved": strings.Repeat("x", 1<<20+1), "empty.saved": ""}
	for name, content := range saved {
		b.write(name, content)
	}
	must.Succeed(t, move(b.fs, p, storage.MoveOptions{Volume: other}))
	target, err := b.fs.OpenDir(copyName(p.Epoch()))
	must.Succeed(t, err)
	defer target.Close()
	p.Abandon()
	b.takeMoved()
	for name, content := range saved {
		if got, err := vfs.ReadFile(target, name, 2<<20); err != nil || string(got) != content {
			t.Errorf("%s has %d of %d bytes: %v", name, len(got), len(content), err)
		}
	}
}
