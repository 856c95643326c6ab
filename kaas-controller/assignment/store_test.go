package assignment_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/internal/must"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func root(t testing.TB, files vfs.FS) vfs.Dir {
	t.Helper()
	dir, err := files.OpenDir(".")
	must.Succeed(t, err)
	t.Cleanup(func() { _ = dir.Close() })
	return dir
}

func open(t testing.TB, files vfs.FS, o assignment.Options) *assignment.Store {
	t.Helper()
	l, err := assignment.Open(root(t, files), o)
	must.Succeed(t, err)
	t.Cleanup(l.Close)
	return l
}

func topic(name string, partitions int) *assignment.Topic {
	return &assignment.Topic{Name: name, ID: uuid.New(), State: assignment.Live, Partitions: make([]assignment.Partition, partitions)}
}

func add(t *assignment.Topic) func(*assignment.Draft) error {
	return func(d *assignment.Draft) error { d.Put(t); return nil }
}

func names(a *assignment.Assignment) string {
	text := ""
	for _, t := range a.Topics() {
		text += t.Name + " "
	}
	return text
}

func TestChangesAreOnDiskWhenTheyAreAnnounced(t *testing.T) {
	files := vfs.NewMem(1 << 20)
	l := open(t, files, assignment.Options{Epoch: 3, Controller: 7})
	refusal := errors.New("refused")
	_, err := l.Change(t.Context(), add(topic("a", 2)))
	must.Succeed(t, err)
	_, err = l.Change(t.Context(), func(d *assignment.Draft) error { d.Put(topic("b", 1)); return refusal })
	if !errors.Is(err, refusal) {
		t.Errorf("refusal: %v", err)
	}
	read, err := assignment.Read(root(t, files))
	must.Succeed(t, err)
	if names(read) != "a " || read.Version != l.Current().Version || read.Epoch != 3 || read.Controller != 7 {
		t.Errorf("%+v", read)
	}
	later := open(t, files, assignment.Options{Epoch: 4})
	if got := later.Current(); names(got) != "a " || got.Compare(read.Version) <= 0 {
		t.Errorf("the next controller has %+v", got)
	}
	later.Close() // when it has removed the older files
	// The first controller has not noticed yet, and keeps writing.
	_, err = l.Change(t.Context(), add(topic("late", 1)))
	must.Succeed(t, err)
	if read, err = assignment.Read(root(t, files)); err != nil || names(read) != "a " {
		t.Errorf("%s, %v", names(read), err)
	}
}

// NFS returns ESTALE for a file that this machine has read before and another one has removed.
func TestReadWhileTheNextControllerBegins(t *testing.T) {
	for _, gone := range []error{fs.ErrNotExist, syscall.ESTALE} {
		files := vfs.NewMem(1 << 20)
		_, err := open(t, files, assignment.Options{Epoch: 1}).Change(t.Context(), add(topic("a", 1)))
		must.Succeed(t, err)
		replaced := false
		reader := faultfs.NewFault(files, func(op vfs.Op) error {
			if replaced || op.Kind == vfs.OpOpenDir || op.Kind == vfs.OpList {
				return nil
			}
			replaced = true
			open(t, files, assignment.Options{Epoch: 2})
			return gone
		})
		if read, err := assignment.Read(root(t, reader)); err != nil || read.Epoch != 2 || names(read) != "a " {
			t.Errorf("%v: %+v, %v", gone, read, err)
		}
	}
}

// A controller that is killed while it writes leaves a part of a file.
func TestLeftoversOfEarlierControllersAreRemoved(t *testing.T) {
	files := vfs.NewMem(1 << 20)
	dir := root(t, files)
	open(t, files, assignment.Options{Epoch: 3})
	for _, name := range []string{".assignment.00000003.json.ABC234.tmp", ".assignment.00000005.json.ABC234.tmp", ".assignment.note.tmp"} {
		file, err := dir.Create(name)
		must.Succeed(t, err)
		must.Succeed(t, file.Close())
	}
	open(t, files, assignment.Options{Epoch: 4}).Close()
	entries, err := dir.List()
	must.Succeed(t, err)
	var left []string
	for _, entry := range entries {
		left = append(left, entry.Name)
	}
	slices.Sort(left)
	want := []string{".assignment.00000005.json.ABC234.tmp", ".assignment.note.tmp", "assignment.00000004.json"}
	if !slices.Equal(left, want) {
		t.Errorf("left are %v, want %v", left, want)
	}
}

// A file server waits for a frozen machine before it removes a file that the machine has read.
func TestNextControllerWaitsForNoRemoval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // so that waiting forever fails at once
		gate := make(chan struct{})
		files := faultfs.NewFault(vfs.NewMem(1<<20), func(op vfs.Op) error {
			if op.Kind == vfs.OpRemove && !op.After {
				<-gate
			}
			return nil
		})
		open(t, files, assignment.Options{Epoch: 3})
		defer close(gate)
		l := open(t, files, assignment.Options{Epoch: 4})
		if _, err := l.Change(t.Context(), add(topic("t", 1))); err != nil {
			t.Error(err)
		}
	})
}

func TestWaitingChangesShareAWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		renames := 0
		gate := make(chan struct{})
		files := faultfs.NewFault(vfs.NewMem(1<<20), func(op vfs.Op) error {
			if op.Kind == vfs.OpRename && !op.After {
				if renames++; renames == 2 {
					<-gate
				}
			}
			return nil
		})
		l := open(t, files, assignment.Options{})
		const count = 50
		ended := make(chan error, count)
		for i := range count {
			go func() {
				_, err := l.Change(context.Background(), add(topic(fmt.Sprintf("t%02d", i), 1)))
				ended <- err
			}()
			synctest.Wait()
		}
		limited, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := l.Change(limited, add(topic("impatient", 1))); !errors.Is(err, assignment.ErrNotBegun) {
			t.Errorf("whose turn did not come: %v", err)
		}
		close(gate)
		for range count {
			must.Succeed(t, <-ended)
		}
		if len(l.Current().Topics()) != count || renames != 3 {
			t.Errorf("%d topics after %d writes", len(l.Current().Topics()), renames)
		}
	})
}

func TestHungWriteIsAnswered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hangs bool
		gate := make(chan struct{})
		files := faultfs.NewFault(vfs.NewMem(1<<20), func(op vfs.Op) error {
			if op.Kind == vfs.OpSync && hangs {
				<-gate
			}
			return nil
		})
		l := open(t, files, assignment.Options{})
		hangs = true
		limited, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := l.Change(limited, add(topic("t", 1))); !errors.Is(err, assignment.ErrUncertain) {
			t.Errorf("%v", err)
		}
		close(gate)
		synctest.Wait()
		if names(l.Current()) != "t " {
			t.Error("what was begun was not finished")
		}
	})
}

// After a write that failed the file's content is unknown.
func TestFailureEndsTheEpoch(t *testing.T) {
	broken := errors.New("broken")
	for _, test := range []struct {
		name        string
		write, hold error
	}{{name: "write", write: broken}, {name: "check", hold: broken}} {
		t.Run(test.name, func(t *testing.T) {
			var failing bool
			files := faultfs.NewFault(vfs.NewMem(1<<20), func(op vfs.Op) error {
				if op.Kind == vfs.OpSyncDir && failing && op.After {
					return test.write
				}
				return nil
			})
			l := open(t, files, assignment.Options{Check: func() error {
				if failing {
					return test.hold
				}
				return nil
			}})
			failing = true
			for range 2 {
				if _, err := l.Change(t.Context(), add(topic("t", 1))); !errors.Is(err, assignment.ErrEnded) || !errors.Is(err, broken) {
					t.Errorf("%v", err)
				}
			}
			<-l.Done()
			if len(l.Current().Topics()) != 0 || !errors.Is(l.Err(), broken) {
				t.Errorf("told %s, ended with %v", names(l.Current()), l.Err())
			}
			failing = false
			if next := open(t, files, assignment.Options{Epoch: 1}); names(next.Current()) != "t " {
				t.Errorf("the next epoch reads %q", names(next.Current()))
			}
		})
	}
}

// A new leader is announced at once, also while a change of topics is being written, and is in the
// file soon.
func TestAnnouncedChangesAreWrittenLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hangs bool
		gate := make(chan struct{})
		mem := vfs.NewMem(1 << 20)
		files := faultfs.NewFault(mem, func(op vfs.Op) error {
			if op.Kind == vfs.OpRename && hangs && !op.After {
				<-gate
			}
			return nil
		})
		var published []assignment.Version
		l := open(t, files, assignment.Options{Publish: func(a *assignment.Assignment) { published = append(published, a.Version) }})
		moved := topic("moved", 1)
		_, err := l.Change(t.Context(), add(moved))
		must.Succeed(t, err)
		hangs = true
		changed := make(chan error, 1)
		go func() {
			_, err := l.Change(context.Background(), add(topic("new", 1)))
			changed <- err
		}()
		synctest.Wait()
		lead := func(d *assignment.Draft) {
			if t, found := d.Topic(moved.ID); found {
				next := t.Clone()
				next.Partitions[0].Leader = 5
				d.Put(next)
			}
		}
		leader := func(a *assignment.Assignment) int32 {
			t, _ := a.Topic(moved.ID)
			return t.Partitions[0].Leader
		}
		if announced := l.Tell(lead); leader(announced) != 5 || names(announced) != "moved " {
			t.Errorf("told %s", names(announced))
		}
		close(gate)
		must.Succeed(t, <-changed)
		if a := l.Current(); leader(a) != 5 || names(a) != "moved new " {
			t.Errorf("leader %d of %s", leader(a), names(a))
		}
		time.Sleep(2 * time.Second)
		synctest.Wait()
		read, err := assignment.Read(root(t, mem))
		must.Succeed(t, err)
		if leader(read) != 5 || names(read) != "moved new " {
			t.Errorf("on disk: leader %d of %s", leader(read), names(read))
		}
		for i := 1; i < len(published); i++ {
			if published[i].Compare(published[i-1]) <= 0 {
				t.Errorf("versions do not grow: %v", published)
			}
		}
	})
}

func TestUnreadableAssignments(t *testing.T) {
	for _, test := range []struct {
		name, content string
		future        bool
	}{
		{name: "no JSON", content: "{"},
		{name: "no version", content: "{}"},
		{name: "of the future", content: `{"version":3}`, future: true},
		{name: "topic without id", content: `{"version":1,"topics":[{"name":"t"}]}`},
		{name: "null topic", content: `{"version":1,"topics":[null]}`},
	} {
		t.Run(test.name, func(t *testing.T) {
			dir := root(t, vfs.NewMem(1<<20))
			must.Succeed(t, vfs.WriteFileAtomic(dir, "assignment.00000001.json", []byte(test.content)))
			_, err := assignment.Read(dir)
			damaged := (*storage.CorruptionError)(nil)
			if test.future != errors.Is(err, storage.ErrFutureVersion) || test.future == errors.As(err, &damaged) {
				t.Errorf("%v", err)
			}
			if _, err := assignment.Open(dir, assignment.Options{Epoch: 2}); err == nil {
				t.Error("a controller went on without the topics")
			}
		})
	}
}

func FuzzRead(f *testing.F) {
	f.Add([]byte(`{"version":1,"epoch":1,"generation":2,"controller":0,"topics":[{"name":"t","id":"6d7c1f4e-6f0a-4f0e-9c57-1d1d3c0b9d11","state":"live","partitions":[{}]}]}`))
	f.Fuzz(func(t *testing.T, content []byte) {
		dir := root(t, vfs.NewMem(1<<20))
		if len(content) > 0 {
			must.Succeed(t, vfs.WriteFileAtomic(dir, "assignment.00000001.json", content))
		}
		if a, err := assignment.Read(dir); err == nil && a == nil {
			t.Error("neither an assignment nor an error")
		}
	})
}

func BenchmarkChangeOfOneTopicAmongMany(b *testing.B) {
	l := open(b, vfs.NewMem(1<<30), assignment.Options{})
	many := make([]*assignment.Topic, 2800)
	for i := range many {
		many[i] = topic(fmt.Sprintf("topic-%04d", i), 4)
	}
	_, err := l.Change(b.Context(), func(d *assignment.Draft) error {
		for _, t := range many {
			d.Put(t)
		}
		return nil
	})
	must.Succeed(b, err)
	b.ReportAllocs()
	for b.Loop() {
		next := many[7].Clone()
		_, err := l.Change(b.Context(), add(next))
		must.Succeed(b, err)
	}
}

// A volume that takes no new file refuses changes, but the store stays usable. Changes from Tell are
// written when it has recovered.
func TestFullOrFailingVolume(t *testing.T) {
	for _, refusal := range []error{syscall.ENOSPC, syscall.EDQUOT, syscall.EIO, syscall.EROFS} {
		synctest.Test(t, func(t *testing.T) {
			var full atomic.Bool
			files := faultfs.NewFault(vfs.NewMem(1<<20), func(op vfs.Op) error {
				if op.Kind == vfs.OpSync && full.Load() {
					return refusal
				}
				return nil
			})
			l := open(t, files, assignment.Options{Epoch: 1})
			full.Store(true)
			l.Tell(func(d *assignment.Draft) { d.SetBrokers([]assignment.Broker{{ID: 7}}) })
			if _, err := l.Change(t.Context(), add(topic("t", 1))); !errors.Is(err, assignment.ErrNotWritten) || !errors.Is(err, refusal) {
				t.Errorf("the change: %v", err)
			}
			time.Sleep(time.Minute)
			must.Succeed(t, l.Err())
			full.Store(false)
			time.Sleep(time.Minute)
			stored, err := assignment.Read(root(t, files))
			must.Succeed(t, err)
			if len(stored.Brokers) != 1 || names(stored)+names(l.Current()) != "" {
				t.Errorf("brokers %v and topics %q are stored, topics %q published", stored.Brokers, names(stored), names(l.Current()))
			}
		})
	}
}
