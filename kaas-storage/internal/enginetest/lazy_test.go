package enginetest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

// beginFailover keeps so many takeovers running that lazy ones do not complete in the background.
func (b *journalBroker) beginFailover() (end func()) {
	ended := make(chan struct{})
	for i := range 8 {
		path := fmt.Sprintf("busy-%p-%d", b, i)
		must.Succeed(b.t, b.fs.MkdirAll(path))
		dir := b.open(path)
		must.Succeed(b.t, storage.InitPartition(dir, 0))
		go b.engine.Take(context.Background(), dir, storage.TakeOptions{Volume: b.volume, StillAssigned: func() error {
			<-ended
			return errors.New("the failover is over")
		}})
	}
	synctest.Wait()
	end = sync.OnceFunc(func() { close(ended) })
	b.t.Cleanup(end)
	return end
}

func (b *journalBroker) takeLazily(path string) *storage.Partition {
	b.t.Helper()
	p, err := b.engine.Take(b.t.Context(), b.open(path), storage.TakeOptions{Path: path, Volume: b.volume, Config: storage.DefaultConfig(), Lazy: true})
	must.Succeed(b.t, err)
	return p
}

func (b *journalBroker) hasManifest(path string, p *storage.Partition) bool {
	return slices.ContainsFunc(b.list(path), func(e vfs.Entry) bool { return e.Name == fmt.Sprintf("manifest.%08x", p.Epoch()) })
}

var checkpointsEarly = storage.Options{CheckpointEarly: true, Journal: storage.JournalOptions{Always: true}}

// idleLeader leads p0 and p1, each with two records below its recovery point.
func idleLeader(t *testing.T, server *fileserver.Server) (*journalBroker, []*storage.Partition) {
	old := newJournalBroker(t, server, "old", checkpointsEarly)
	partitions := old.takeMany(2)
	for _, p := range partitions {
		appendDurable(t, p, records(t, "a", 2, 1))
	}
	advance(time.Minute)
	return old, partitions
}

// lazyLeader has taken p0 from an idle leader during a failover.
func lazyLeader(t *testing.T, server *fileserver.Server) (b *journalBroker, p *storage.Partition, endFailover func()) {
	idleLeader(t, server)
	b = newJournalBroker(t, server, "lazy", alwaysJournaled)
	endFailover = b.beginFailover()
	p = b.takeLazily("p0")
	if advance(5 * time.Second); b.hasManifest("p0", p) {
		t.Fatal("the takeover has written its manifest")
	}
	expectRecords(t, p, "[a-0 a-1]")
	return b, p, endFailover
}

func expectRecords(t *testing.T, p *storage.Partition, want string) {
	t.Helper()
	if got := fmt.Sprint(readAll(t, p, p.Offsets().LogStart)); got != want {
		t.Errorf("the log has %s, want %s", got, want)
	}
}

// The calls before a clean partition is served; see DESIGN.md before adding one.
func TestCallsOfALazyTakeover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := newJournalServer()
		idleLeader(t, server)
		b := newJournalBroker(t, server, "next", storage.Options{})
		b.beginFailover()
		b.takeLazily("p0") // fences the old journal, and opens the new one
		expectCalls(t, "lazy takeover", b.tally(func() { b.takeLazily("p1") }),
			"1 open directory, 1 mkdir, 1 rmdir, 2 open, 2 list, 2 sync directory, 2 hold, 3 check, 1 read, 2 size, 2 close")
	})
}

func TestLazyTakeoverCompletesAfterTheFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, p, endFailover := lazyLeader(t, newJournalServer())
		endFailover()
		advance(time.Second)
		manifests := slices.DeleteFunc(b.list("p0"), func(e vfs.Entry) bool { return !strings.HasPrefix(e.Name, "manifest.") })
		if !b.hasManifest("p0", p) || len(manifests) != 1 || !strings.HasPrefix(b.boundTo("p0"), "lazy.") {
			t.Errorf("manifests %v, bound to %q", manifests, b.boundTo("p0"))
		}
	})
}

func TestLazyPartitionCompletesBeforeAChange(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*testing.T, *journalBroker, *storage.Partition) error
		want   string
	}{
		"append": {func(t *testing.T, _ *journalBroker, p *storage.Partition) error {
			appendDurable(t, p, records(t, "b", 1, 1))
			return nil
		}, "[a-0 a-1 b-0]"},
		"deletion of records": {func(t *testing.T, _ *journalBroker, p *storage.Partition) error {
			_, err := p.DeleteRecords(t.Context(), 2)
			return err
		}, "[]"},
		"handover": {func(t *testing.T, _ *journalBroker, p *storage.Partition) error { return p.Handover(t.Context()) }, "[a-0 a-1]"},
		"unbinding": {func(t *testing.T, b *journalBroker, p *storage.Partition) error {
			err := p.Unbind(t.Context())
			if name := b.boundTo("p0"); name != "" {
				t.Errorf("still bound to %s", name)
			}
			return err
		}, "[a-0 a-1]"},
		"waiting consumer": {func(t *testing.T, _ *journalBroker, p *storage.Partition) (err error) {
			for range 3 {
				advance(time.Second)
				err = errors.Join(err, p.Confirm(t.Context(), time.Now()))
			}
			return err
		}, "[a-0 a-1]"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				server := newJournalServer()
				b, p, endFailover := lazyLeader(t, server)
				must.Succeed(t, c.change(t, b, p))
				if synctest.Wait(); !b.hasManifest("p0", p) {
					t.Error("the leader has no manifest")
				}
				endFailover()
				advance(time.Second) // the takeover's manifest must not replace a later one
				expectRecords(t, newJournalBroker(t, server, "next", storage.Options{}).take("p0"), c.want)
			})
		})
	}
}

// copiesOfALog return the path of a log with the records of p0.
var copiesOfALog = map[string]func(*testing.T, *journalBroker, *storage.Partition) string{
	"snapshot": func(t *testing.T, b *journalBroker, p *storage.Partition) string {
		s := b.engine.Hold([]*storage.Partition{p}, inDirectory(b.fs, "snapshot"))
		defer s.Drop()
		must.Succeed(t, s.Release())
		_, err := s.Link(t.Context(), p)
		must.Succeed(t, err)
		return "snapshot"
	},
	"move": func(t *testing.T, b *journalBroker, p *storage.Partition) string {
		other, err := openOther(vfs.NewMem(0))
		must.Succeed(t, err)
		must.Succeed(t, move(b.fs, p, storage.MoveOptions{Volume: other}))
		return copyName(p.Epoch())
	},
	"repair": func(t *testing.T, b *journalBroker, _ *storage.Partition) string {
		_, err := b.engine.Take(t.Context(), b.open("p0"), storage.TakeOptions{Path: "p0", Volume: b.volume, Repair: true, Lazy: true})
		must.Succeed(t, err)
		return "p0"
	},
}

func TestLazyPartitionIsCopied(t *testing.T) {
	for name, copyTo := range copiesOfALog {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b, p, _ := lazyLeader(t, newJournalServer())
				expectRecords(t, b.take(copyTo(t, b, p)), "[a-0 a-1]")
			})
		})
	}
}

func TestLazyPartitionIsTiered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTiered(t)
		f.upload(1, 2, 3)
		f.options.Lazy = true
		f.restart()
		f.broker.beginFailover()
		if f.take(); f.broker.hasManifest("p", f.Partition) {
			t.Fatal("the takeover has written its manifest")
		}
		section, err := f.section(0)
		must.Succeed(t, err)
		section.Release()
		f.tier()
		f.upload(4)
		f.has("0 3 4 4")
	})
}

func TestTakeoverIsNotLazy(t *testing.T) {
	for name, prepare := range map[string]func(*testing.T, *journalBroker, *storage.Partition) (path string){
		"tail": func(t *testing.T, _ *journalBroker, p *storage.Partition) string {
			appendDurable(t, p, records(t, "b", 1, 1))
			return "p0"
		},
		"handover": func(t *testing.T, _ *journalBroker, p *storage.Partition) string {
			must.Succeed(t, p.Handover(t.Context()))
			return "p0"
		},
		"failed takeover": func(t *testing.T, old *journalBroker, p *storage.Partition) string {
			must.Succeed(t, old.fs.MkdirAll(fmt.Sprintf("p0/leader.%08x", p.Epoch()+1)))
			return "p0"
		},
		"mirror": func(t *testing.T, old *journalBroker, _ *storage.Partition) string {
			must.Succeed(t, old.fs.MkdirAll("mirror"))
			must.Succeed(t, storage.InitFollowingPartition(old.open("mirror"), mirrorFloor))
			old.take("mirror")
			return "mirror"
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				server := newJournalServer()
				old, partitions := idleLeader(t, server)
				path := prepare(t, old, partitions[0])
				b := newJournalBroker(t, server, "next", storage.Options{})
				b.beginFailover()
				if !b.hasManifest(path, b.takeLazily(path)) {
					t.Error("the partition is served without a manifest")
				}
			})
		})
	}
}

// gatedBroker calls before without a lock, so that it may block.
func gatedBroker(t *testing.T, server *fileserver.Server, name string, before func(vfs.Op)) *journalBroker {
	b := newJournalBroker(t, server, name, checkpointsEarly)
	b.fail = func(op vfs.Op) error {
		b.mu.Unlock()
		defer b.mu.Lock()
		before(op)
		return nil
	}
	return b
}

// The manifest of a lazy leader lands after a higher one, which names another journal.
func TestReplacedLazyLeaderAcknowledgesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := newJournalServer()
		idleLeader(t, server)
		next := newJournalBroker(t, server, "next", storage.Options{})
		b := gatedBroker(t, server, "lazy", func(op vfs.Op) {
			if op.Kind == vfs.OpCreate && strings.HasPrefix(op.Name, ".manifest.") && op.Path == "p0" {
				next.take("p0")
				synctest.Wait()
			}
		})
		b.beginFailover()
		ticket, err := b.takeLazily("p0").Append(records(t, "b", 1, 1), storage.AppendOptions{})
		must.Succeed(t, err)
		if err := ticket.WaitDurable(t.Context()); !errors.Is(err, storage.ErrFenced) {
			t.Errorf("append: %v", err)
		}
	})
}

// The fenced leader renames a manifest with a higher log start just before the takeover reads it,
// and never syncs it. The server crashes before or after the takeover's sync.
func TestLazyLogStartSurvivesAServerCrash(t *testing.T) {
	for _, early := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			server, rename, frozen := newJournalServer(), make(chan struct{}), make(chan struct{})
			defer close(frozen)
			deleting, read := false, false
			old := gatedBroker(t, server, "old", func(op vfs.Op) {
				if op.Kind == vfs.OpRename && op.Path == "p0" && deleting {
					<-rename
				} else if op.Kind == vfs.OpSyncDir && op.Path == "p0" && read {
					<-frozen
				}
			})
			p := old.take("p0")
			appendDurable(t, p, records(t, "a", 2, 1))
			advance(time.Minute)
			deleting = true
			go p.DeleteRecords(context.Background(), 1)
			synctest.Wait()
			crash := sync.OnceFunc(func() { server.Crash(func(fileserver.Change) bool { return false }) })
			b := gatedBroker(t, server, "lazy", func(op vfs.Op) {
				if op.Kind == vfs.OpOpen && strings.HasPrefix(op.Name, "manifest.") && !read {
					read = true
					close(rename)
					time.Sleep(time.Millisecond)
				} else if op.Kind == vfs.OpSyncDir && op.Path == "p0" && read && early {
					crash()
				}
			})
			b.beginFailover()
			shown := b.takeLazily("p0").Offsets().LogStart
			crash()
			if next := newJournalBroker(t, server, "next", storage.Options{}).take("p0").Offsets().LogStart; shown != 1 || next != 1 {
				t.Errorf("early crash %t: the log start was %d, and is %d", early, shown, next)
			}
		})
	}
}
