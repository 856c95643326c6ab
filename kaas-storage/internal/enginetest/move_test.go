package enginetest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// openOther opens the volume that partitions are moved to, whose directories lie beside "p".
func openOther(filesystem vfs.FS) (*storage.Volume, error) {
	return storage.OpenVolume(filesystem, storage.VolumeOptions{ClusterID: "c", ID: "other"})
}

func copyName(epoch storage.Epoch) string { return fmt.Sprintf("p.%08x", epoch) }

// makeCopy makes the directory for a move as topicdir.MakeCopy does, anew if an earlier try of the
// same leader has left one.
func makeCopy(filesystem vfs.FS, epoch storage.Epoch) (vfs.Dir, error) {
	root, err := filesystem.OpenDir(".")
	if err != nil {
		return nil, err
	}
	defer root.Close()
	if err := storage.DestroyPartition(context.Background(), root, copyName(epoch)); err != nil {
		return nil, err
	}
	if err := root.Mkdir(copyName(epoch)); err != nil {
		return nil, err
	}
	if err := root.Sync(); err != nil {
		return nil, err
	}
	return root.OpenDir(copyName(epoch))
}

func move(filesystem vfs.FS, p *storage.Partition, o storage.MoveOptions) error {
	dir, err := makeCopy(filesystem, p.Epoch())
	if err != nil {
		return err
	}
	o.Dir = dir
	return p.Move(context.Background(), o)
}

// Every takeover of the old directory is sent to the new one.
func TestMove(t *testing.T) {
	memory := vfs.NewMem(64 << 20)
	b := newBench(t, memory, storage.Options{RetentionInterval: -1})
	other, err := openOther(memory)
	must.Succeed(t, err)
	p := b.take()
	appendDurable(t, p, records(t, "a", 3, 1000))
	must.Succeed(t, move(memory, p, storage.MoveOptions{Volume: other}))
	if _, err := p.Append(records(t, "late", 1, 1), storage.AppendOptions{}); !errors.Is(err, storage.ErrClosed) {
		t.Errorf("append to the old leadership: %v", err)
	}
	if got := fmt.Sprint(readAll(t, p, 0)); got != "[a-0 a-1 a-2]" {
		t.Errorf("the old leadership reads %s", got)
	}
	epoch := p.Epoch()
	p.Abandon()
	var moved *storage.MovedError
	_, err = b.engine.Take(context.Background(), b.dir(), storage.TakeOptions{Label: "p", Config: b.config})
	if !errors.As(err, &moved) || *moved != (storage.MovedError{Volume: "other", Epoch: epoch}) || !errors.Is(err, storage.ErrMoved) {
		t.Fatalf("take over the old directory: %v", err)
	}
	next, err := takeFrom(b.engine, memory, b.config)
	must.Succeed(t, err)
	appendDurable(t, next, records(t, "b", 1, 1000))
	if got := fmt.Sprint(readAll(t, next, 0)); got != "[a-0 a-1 a-2 b-0]" {
		t.Fatalf("read %s", got)
	}
}

// tornFS lists a directory in two steps, with something in between: a real listing is not atomic.
type tornFS struct {
	vfs.FS
	between func(call int)
	calls   *int
}

type tornDir struct {
	vfs.Dir
	fs tornFS
}

func (f tornFS) OpenDir(path string) (vfs.Dir, error) {
	d, err := f.FS.OpenDir(path)
	return tornDir{d, f}, err
}

// List finds the claims last.
func (d tornDir) List() ([]vfs.Entry, error) {
	claim := func(e vfs.Entry) bool { return strings.HasPrefix(e.Name, "leader.") }
	first, err := d.Dir.List()
	if err != nil {
		return nil, err
	}
	*d.fs.calls++
	d.fs.between(*d.fs.calls)
	second, err := d.Dir.List()
	others := slices.DeleteFunc(first, claim)
	claims := slices.DeleteFunc(second, func(e vfs.Entry) bool { return !claim(e) })
	return slices.Concat(claims, others), err
}

// A claim that becomes the name of a move while a new leader lists the directory can be in the
// listing under neither name. The new leader must not lead a log that another leader has already.
func TestTakeoverMeetsAMoveInEachOfItsListings(t *testing.T) {
	for meets := 1; meets <= 4; meets++ {
		t.Run(fmt.Sprint("listing ", meets), func(t *testing.T) {
			memory := vfs.NewMem(64 << 20)
			b := newBench(t, memory, storage.Options{RetentionInterval: -1})
			other, err := openOther(memory)
			must.Succeed(t, err)
			p := b.take()
			appendDurable(t, p, records(t, "a", 3, 1000))
			var moved error
			calls := 0
			torn := tornFS{memory, func(call int) {
				if call == meets {
					moved = move(memory, p, storage.MoveOptions{Volume: other})
				}
			}, &calls}
			dir, err := torn.OpenDir("p")
			must.Succeed(t, err)
			successor, err := b.engine.Take(context.Background(), dir, storage.TakeOptions{Label: "taker", Config: b.config})
			switch {
			case calls < meets:
				must.Succeed(t, err)
			case moved == nil && !errors.Is(err, storage.ErrMoved):
				t.Fatalf("the partition has moved, and is taken here: %v", err)
			case moved != nil && (!errors.Is(moved, storage.ErrFenced) || err != nil):
				t.Fatalf("move: %v, taker: %v", moved, err)
			}
			if err == nil {
				successor.Abandon()
			}
		})
	}
}
