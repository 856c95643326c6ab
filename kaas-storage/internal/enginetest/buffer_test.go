package enginetest_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

const (
	bufferPage    = 4 << 10
	defaultBuffer = 32 << 20
)

func withBuffer(bytes int64) storage.Options {
	return storage.Options{Journal: storage.JournalOptions{Always: true, BufferBytes: bytes}}
}

// bufferScene is a leader whose writes reach the server at once, as they do when it is killed.
type bufferScene struct {
	*journalBroker

	server *fileserver.Server
	logs   []*storage.Partition
	want   map[string][]string // by label
}

func playBuffered(t *testing.T, budget int64, partitions int, play func(*testing.T, *bufferScene)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &bufferScene{server: fileserver.New(fileserver.Policy{}), want: map[string][]string{}}
		s.journalBroker = newJournalBroker(t, s.server, "a", withBuffer(budget))
		s.logs = s.takeMany(partitions)
		synctest.Wait()
		play(t, s)
	})
}

func (s *bufferScene) send(p *storage.Partition, size int, o storage.AppendOptions) storage.Ticket {
	s.t.Helper()
	value := fmt.Sprintf("%-*d", size, p.Offsets().LogEnd)
	ticket, err := p.Append(records(s.t, value, 1, 1), o)
	must.Succeed(s.t, err)
	s.want[p.Label()] = append(s.want[p.Label()], value+"-0")
	return ticket
}

// produce returns how many writes and syncs of segments one record for each log has taken.
func (s *bufferScene) produce(size int, logs ...*storage.Partition) (writes, syncs int) {
	s.t.Helper()
	s.intercept(func(op vfs.Op) error {
		if op.Kind == vfs.OpSync && strings.HasSuffix(op.Name, ".log") {
			syncs++
		}
		return nil
	})
	defer s.intercept(nil)
	writes = s.count(vfs.OpWriteVec, ".log", func() {
		for _, p := range logs {
			must.Succeed(s.t, s.send(p, size, storage.AppendOptions{}).WaitDurable(s.t.Context()))
		}
	})
	return writes, syncs
}

func (s *bufferScene) mustBuffer(size int, logs ...*storage.Partition) {
	s.t.Helper()
	if writes, syncs := s.produce(size, logs...); writes+syncs > 0 {
		s.t.Fatalf("%d writes and %d syncs of segments, want none", writes, syncs)
	}
}

func (s *bufferScene) intercept(hook vfs.Hook) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fail = hook
}

func (s *bufferScene) kill() { s.intercept(func(vfs.Op) error { return syscall.EIO }) }

func (s *bufferScene) expectAll(logs ...*storage.Partition) {
	s.t.Helper()
	for _, p := range logs {
		if got, want := readAll(s.t, p, 0), s.want[p.Label()]; !slices.Equal(got, want) {
			s.t.Fatalf("%s has %.8q, want %.8q", p.Label(), got, want)
		}
	}
}

// failOver kills the leader, and continues with another that must have every record.
func (s *bufferScene) failOver(name string) {
	s.t.Helper()
	s.kill()
	s.journalBroker = newJournalBroker(s.t, s.server, name, withBuffer(defaultBuffer))
	s.logs = s.takeMany(len(s.logs))
	synctest.Wait()
	s.expectAll(s.logs...)
}

func TestBufferedRecordsAreServedAndSurviveKills(t *testing.T) {
	playBuffered(t, defaultBuffer, 5, func(_ *testing.T, s *bufferScene) {
		for _, next := range []string{"b", "c"} { // b appends to the copy that its takeover has made
			for _, size := range []int{10, bufferPage, 3 * bufferPage} {
				s.mustBuffer(size, s.logs...)
			}
			advance(20 * time.Second) // idle files are closed
			s.expectAll(s.logs...)
			s.failOver(next)
		}
	})
}

// Only a record in a segment would show that the newer manifest was lost.
func TestNothingIsBufferedBesideAManifestThatCannotBeRemoved(t *testing.T) {
	playBuffered(t, defaultBuffer, 1, func(t *testing.T, s *bufferScene) {
		s.mustBuffer(10, s.logs...)
		s.kill()
		s.journalBroker = newJournalBroker(t, s.server, "b", withBuffer(defaultBuffer))
		s.intercept(func(op vfs.Op) error {
			if op.Kind == vfs.OpRemove && strings.HasPrefix(op.Name, "manifest.") {
				return syscall.EIO
			}
			return nil
		})
		s.logs = s.takeMany(1)
		synctest.Wait()
		if writes, _ := s.produce(10, s.logs...); writes == 0 {
			t.Error("the record is only in the buffer and the journal")
		}
	})
}

func TestAcknowledgedWithoutASyncSurvivesAKill(t *testing.T) {
	playBuffered(t, defaultBuffer, 1, func(t *testing.T, s *bufferScene) {
		p := s.logs[0]
		s.mustBuffer(10, p)
		killed := false
		s.intercept(func(op vfs.Op) error {
			killed = killed || strings.HasSuffix(op.Name, ".journal")
			if killed {
				return syscall.EIO
			}
			return nil
		})
		config := p.Config()
		config.FlushMessages = 100
		p.SetConfig(config)
		must.Succeed(t, s.send(p, 10, storage.AppendOptions{}).WaitWritten(t.Context()))
		s.failOver("b")
	})
}

func TestBufferedAndWrittenGroupsAlternate(t *testing.T) {
	playBuffered(t, defaultBuffer, 1, func(t *testing.T, s *bufferScene) {
		const tooLargeForTheJournal = 40 << 10
		for _, size := range slices.Repeat([]int{100, tooLargeForTheJournal}, 3) {
			must.Succeed(t, s.send(s.logs[0], size, storage.AppendOptions{}).WaitDurable(t.Context()))
			s.expectAll(s.logs...)
		}
		s.mustBuffer(100, s.logs...)
		must.Succeed(t, s.logs[0].Unbind(t.Context()))
		s.failOver("b")
	})
}

// No sync follows a journaled group that the budget refuses, so its write must empty the buffer first.
func TestGroupBeyondTheBudgetFollowsTheBuffer(t *testing.T) {
	playBuffered(t, 8*bufferPage, 2, func(t *testing.T, s *bufferScene) {
		large, small := s.logs[0], s.logs[1]
		s.mustBuffer(10, small)
		s.mustBuffer(6*bufferPage, large)
		if writes, syncs := s.produce(bufferPage, small); writes != 2 || syncs != 0 {
			t.Fatalf("beyond the budget: %d writes and %d syncs, want a write of the buffer and one of the group", writes, syncs)
		}
		s.mustBuffer(10, small)
		s.expectAll(s.logs...)
		s.failOver("b")
	})
}

func TestBuffersAreSyncedWithinAMinute(t *testing.T) {
	playBuffered(t, defaultBuffer, 30, func(t *testing.T, s *bufferScene) {
		for range 2 {
			s.mustBuffer(10, s.logs...)
			var syncs []int
			for _, wait := range []int{30, 15, 15} {
				syncs = append(syncs, s.count(vfs.OpSync, ".log", func() { advance(time.Duration(wait) * time.Second) }))
			}
			if syncs[0] > 0 || syncs[1]+syncs[2] != len(s.logs) || min(syncs[1], syncs[2]) < 5 {
				t.Errorf("syncs up to 30, 45 and 60 s: %v", syncs)
			}
		}
	})
}

// A partition that always has a group waiting never gets a commit for the sync alone.
func TestBusyPartitionSyncsItsBuffer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := withBuffer(defaultBuffer)
		o.CommitInterval = time.Second
		s := &bufferScene{journalBroker: newJournalBroker(t, newJournalServer(), "a", o), want: map[string][]string{}}
		p := s.take("p")
		if syncs := s.count(vfs.OpSync, ".log", func() {
			for range 205 {
				advance(300 * time.Millisecond)
				s.send(p, 10, storage.AppendOptions{})
			}
		}); syncs == 0 {
			t.Error("no sync within a minute")
		}
	})
}

func TestBufferBudget(t *testing.T) {
	playBuffered(t, 8*bufferPage, 4, func(t *testing.T, s *bufferScene) {
		large, small, other, late := s.logs[0], s.logs[1], s.logs[2], s.logs[3]
		s.mustBuffer(4*bufferPage, large)
		s.mustBuffer(10, small, other, large)
		s.mustBuffer(bufferPage, small)
		if writes, syncs := s.produce(10, late); writes != 1 || syncs != 0 {
			t.Errorf("at the limit: %d writes and %d syncs, want only one write", writes, syncs)
		}
		if _, syncs := s.produce(bufferPage, large); syncs != 1 {
			t.Errorf("the largest buffer grows with %d syncs, want 1", syncs)
		}
		s.mustBuffer(4*bufferPage, late)
		s.expectAll(s.logs...)
		s.failOver("b")
	})
}

func TestFailedWriteOfABufferEndsTheLeadership(t *testing.T) {
	for _, cause := range []error{syscall.EIO, syscall.ENOSPC} {
		playBuffered(t, 2*bufferPage, 1, func(t *testing.T, s *bufferScene) {
			p, writes := s.logs[0], 0
			s.mustBuffer(bufferPage, p)
			s.intercept(func(op vfs.Op) error {
				if op.Kind == vfs.OpWriteVec && strings.HasSuffix(op.Name, ".log") {
					writes++
					return vfs.ErrShortWrite{N: op.Size / 2, Err: cause}
				}
				return nil
			})
			// Without space the partition is suspended first, until a trial write succeeds.
			if advance(2 * time.Minute); !errors.Is(p.Err(), cause) && !errors.Is(p.Err(), storage.ErrStorageFull) {
				t.Fatalf("after %v the leadership has the error %v", cause, p.Err())
			}
			s.expectAll(p)
			p.Abandon()
			if synctest.Wait(); writes != 1 {
				t.Errorf("the buffer was written %d times", writes)
			}
			s.intercept(nil)
			p = s.take(p.Label())
			advance(2 * time.Minute)
			s.mustBuffer(bufferPage, p) // the pages are free again
			s.failOver("b")
		})
	}
}

func TestBufferedRecordsFailOverAfterARefusedWrite(t *testing.T) {
	for _, writtenThrough := range []bool{false, true} {
		playBuffered(t, 2*bufferPage, 1, func(t *testing.T, s *bufferScene) {
			p := s.logs[0]
			if writtenThrough {
				s.produce(3*bufferPage, p)
			}
			s.mustBuffer(bufferPage, p)
			s.intercept(func(op vfs.Op) error {
				if op.Kind == vfs.OpWriteVec || op.Kind == vfs.OpWriteAt {
					return syscall.ENOSPC
				}
				return nil
			})
			if advance(10 * time.Minute); !errors.Is(p.Err(), storage.ErrStorageFull) {
				t.Errorf("with records in the page cache: %t; the leadership has the error %v", writtenThrough, p.Err())
			}
			s.expectAll(p)
			s.failOver("b")
		})
	}
}

func TestFencedLeaderWritesItsBufferLate(t *testing.T) {
	playBuffered(t, defaultBuffer, 2, func(t *testing.T, s *bufferScene) {
		s.mustBuffer(2*bufferPage, s.logs...)
		old, abandoned := s.journalBroker, s.logs[0]
		s.journalBroker = newJournalBroker(t, s.server, "b", withBuffer(defaultBuffer))
		s.logs = s.takeMany(2)
		s.produce(10, s.logs...)
		if writes := old.count(vfs.OpWriteVec, ".log", func() { abandoned.Abandon(); advance(time.Minute) }); writes != 2 {
			t.Errorf("the old leader makes %d writes, want 2", writes)
		}
		s.failOver("c")
	})
}

func TestCopiesIncludeTheBuffer(t *testing.T) {
	for name, copyTo := range copiesOfALog {
		t.Run(name, func(t *testing.T) {
			playBuffered(t, defaultBuffer, 1, func(t *testing.T, s *bufferScene) {
				s.mustBuffer(1, s.logs[0], s.logs[0])
				expectRecords(t, s.take(copyTo(t, s.journalBroker, s.logs[0])), "[0-0 1-0]")
			})
		})
	}
}

// Only a record of the newer epoch in a segment shows that the older manifest is not the highest.
func TestLostManifestIsNoticedWithABuffer(t *testing.T) {
	playBuffered(t, defaultBuffer, 1, func(t *testing.T, s *bufferScene) {
		s.mustBuffer(10, s.logs...)
		s.journalBroker = newJournalBroker(t, s.server, "b", withBuffer(defaultBuffer))
		defer s.beginFailover()() // keeps the older manifest
		p := s.take("p0")
		s.produce(10, p)
		next := newJournalBroker(t, s.server, "c", storage.Options{})
		must.Succeed(t, next.open("p0").Remove(fmt.Sprintf("manifest.%08x", int32(p.Epoch()))))
		if _, err := next.engine.Take(t.Context(), next.open("p0"), storage.TakeOptions{Volume: next.volume, Config: storage.DefaultConfig()}); !isCorruption(err) {
			t.Errorf("the takeover gives %v", err)
		}
	})
}

func (f *fleet) restartWithBuffers() {
	f.kill()
	f.journal = withBuffer(defaultBuffer).Journal
	f.start(1)
	f.recover()
}

// fillWithBuffers lets another program fill a volume whose reserve is smaller than the buffers.
func fillWithBuffers(t *testing.T, fs vfs.FS) {
	const reserve = 128 << 10
	f := newFleet(t, fs, storage.VolumeOptions{Reserve: reserve}, 1, 4)
	f.restartWithBuffers()
	f.each(func(_ int, l *fleetLog) (err error) {
		err = f.append(l, 64<<10)
		for range 4 * reserve / (16 << 10) {
			err = errors.Join(err, f.append(l, 16<<10))
		}
		return err
	})
	root, err := fs.OpenDir(".")
	must.Succeed(t, err)
	defer root.Close()
	must.Succeed(t, root.Rename(".kaas-reserve", "kept")) // from takeEverything
	takeEverything(t, fs)
	must.Succeed(t, root.Rename("kept", ".kaas-reserve"))
	for _, l := range f.logs {
		if err := l.Unbind(t.Context()); !errors.Is(err, storage.ErrStorageFull) {
			t.Fatalf("a sync of the buffer gives %v", err)
		}
	}
	f.kill()
	entries, err := root.List()
	must.Succeed(t, err)
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name, "other-") {
			must.Succeed(t, root.Remove(entry.Name))
		}
	}
	f.start(1)
	f.recover()
	f.expectServed()
	f.expectWayOut()
}

func TestFullVolumeLosesNoBufferedRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { fillWithBuffers(t, unknownMount{vfs.NewMem(16 << 20)}) })
}

// unknownMount hides that a file system is local.
type unknownMount struct{ vfs.FS }
