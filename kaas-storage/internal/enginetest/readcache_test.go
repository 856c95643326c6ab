package enginetest_test

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-storage/storagetest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// tailScene is a partition on an engine with a tail cache, and a consumer that has reached its end.
type tailScene struct {
	*journalBroker

	p *storage.Partition
}

func withTailCache(t *testing.T, o storage.Options, test func(t *testing.T, s tailScene)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		if o.TailCacheBytes == 0 {
			o.TailCacheBytes = 8 << 20
		}
		s := tailScene{journalBroker: newJournalBroker(t, newJournalServer(), "a", o)}
		s.p = s.take("p")
		readAll(t, s.p, 0)
		synctest.Wait()
		test(t, s)
	})
}

func (s tailScene) failWith(fail func(vfs.Op) error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fail = fail
}

// reads returns the values from offset on, and how often a log file was read for them.
func (s tailScene) reads(offset int64) (values []string, calls int) {
	calls = s.count(vfs.OpReadAt, ".log", func() { values = readAll(s.t, s.p, offset) })
	return values, calls
}

func (s tailScene) transaction(id int64, records int) {
	verified, _ := s.p.Verify(id, 0)
	ticket, err := s.p.Append(storagetest.Transactional(s.t, id, 0, 0, records), storage.AppendOptions{Verified: verified})
	must.Succeed(s.t, err)
	must.Succeed(s.t, ticket.WaitDurable(s.t.Context()))
}

func (s tailScene) end(id int64, commit bool) {
	ticket, err := s.p.AppendMarker(storage.MarkerAppend{ProducerID: id, Marker: batch.Marker{Commit: commit}})
	must.Succeed(s.t, err)
	must.Succeed(s.t, ticket.WaitDurable(s.t.Context()))
}

// fetched is what a Fetch response says of a partition.
type fetched struct {
	data    []byte
	more    bool
	aborted []storage.AbortedTransaction
}

func fetchFrom(t *testing.T, p *storage.Partition, offset int64, o storage.ReadOptions) (f fetched) {
	t.Helper()
	section, err := p.Read(offset, o)
	must.Succeed(t, err)
	if section == nil {
		return f
	}
	defer section.Release()
	f.data, f.more = make([]byte, section.Size()), section.More()
	half := len(f.data) / 2
	_, err = section.ReadAt(f.data[half:], int64(half))
	must.Succeed(t, err)
	_, err = section.ReadAt(f.data[:half], 0)
	must.Succeed(t, err)
	if !o.Committed {
		return f
	}
	end, err := section.End()
	must.Succeed(t, err)
	f.aborted, err = p.AbortedIn(offset, end)
	must.Succeed(t, err)
	// End may lie after the section, so that more is listed than a client needs.
	last := int64(-1)
	for b, rest, err := batch.Next(f.data); err == nil; b, rest, err = batch.Next(rest) {
		last = b.LastOffset()
	}
	f.aborted = slices.DeleteFunc(f.aborted, func(a storage.AbortedTransaction) bool { return a.FirstOffset > last })
	return f
}

func TestConsumerAtTheTailMakesNoFileCall(t *testing.T) {
	testtier.Change(t)
	for name, o := range map[string]storage.Options{"direct": {}, "journaled": alwaysJournaled} {
		t.Run(name, func(t *testing.T) {
			withTailCache(t, o, func(t *testing.T, s tailScene) {
				config := storage.DefaultConfig()
				config.SegmentAge = math.MaxInt64 // markers are much newer than these records
				s.p.SetConfig(config)
				for id := range int64(400) {
					from := s.p.Offsets().HighWatermark
					s.transaction(id, 300)
					s.end(id, false)
					synctest.Wait()
					calls := s.tally(func() {
						if got := fetchFrom(t, s.p, from, storage.ReadOptions{MaxBytes: 1 << 20, Committed: true}); len(got.aborted) != 1 {
							t.Fatalf("aborted from %d: %v", from, got.aborted)
						}
					})
					if calls != "" {
						t.Fatalf("the fetch from %d made calls: %s", from, calls)
					}
					if id == 10 { // a checkpoint moves the index entries to their files
						_, err := s.p.DeleteRecords(t.Context(), 1)
						must.Succeed(t, err)
					}
				}
			})
		})
	}
}

func TestTailCacheLeavesBulkAndUnreadDataToTheFile(t *testing.T) {
	appendKiB := func(s tailScene, times, size int) {
		for range times {
			appendDurable(s.t, s.p, records(s.t, strings.Repeat("x", size<<10), 1, 1))
		}
	}
	cases := map[string]struct {
		times, size int
		from        int64
		cached      bool
	}{
		"small":                    {2, 100, 0, true},
		"a large batch":            {1, 300, 0, false},
		"a large section":          {3, 100, 0, false},
		"the end of that section":  {3, 100, 2, true},
		"long after the last read": {12, 100, 11, false},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			withTailCache(t, storage.Options{}, func(t *testing.T, s tailScene) {
				appendKiB(s, c.times, c.size)
				if _, calls := s.reads(c.from); c.cached != (calls == 0) {
					t.Errorf("%d reads of the file", calls)
				}
			})
		})
	}
}

func TestTailCacheHidesWhatIsNotCommitted(t *testing.T) {
	for _, failing := range []vfs.OpKind{vfs.OpSync, vfs.OpCheck} {
		t.Run(failing.String(), func(t *testing.T) {
			withTailCache(t, storage.Options{}, func(t *testing.T, s tailScene) {
				appendDurable(t, s.p, records(t, "kept", 1, 1))
				s.failWith(func(op vfs.Op) error {
					if op.Kind == failing {
						return syscall.EIO
					}
					return nil
				})
				ticket, err := s.p.Append(records(t, "failed", 1, 1), storage.AppendOptions{})
				must.Succeed(t, err)
				must.Succeed(t, ticket.WaitWritten(t.Context()))
				if ticket.WaitDurable(t.Context()) == nil {
					t.Fatal("the commit has not failed")
				}
				if got, calls := s.reads(0); !slices.Equal(got, []string{"kept-0"}) || calls > 0 {
					t.Errorf("got %q with %d reads of the file", got, calls)
				}
			})
		})
	}
}

func TestTailCacheIsNotSharedWithALaterLog(t *testing.T) {
	withTailCache(t, storage.Options{}, func(t *testing.T, s tailScene) {
		appendDurable(t, s.p, records(t, "old", 1, 1))
		s.p.Abandon()
		<-s.p.Closed()
		if _, err := s.p.Read(0, storage.ReadOptions{MaxBytes: 1 << 20}); !errors.Is(err, storage.ErrClosed) {
			t.Errorf("read of a closed partition: %v", err)
		}
		dir := s.open(".")
		defer dir.Close()
		must.Succeed(t, s.volume.DestroyPartition(t.Context(), dir, "p"))
		p := s.take("p")
		appendDurable(t, p, records(t, "new", 1, 1))
		if got := readAll(t, p, 0); !slices.Equal(got, []string{"new-0"}) {
			t.Errorf("got %q", got)
		}
	})
}

func TestDeposedLeaderWithClosedFilesServesNothingFromTheCache(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, vfs.NewMem(16<<20), storage.Options{TailCacheBytes: 1 << 20})
		old := b.take()
		readAll(t, old, 0)
		appendDurable(t, old, records(t, "r", 1, 1))
		time.Sleep(time.Minute)
		b.take()
		if _, err := old.Read(0, storage.ReadOptions{MaxBytes: 1 << 20}); !errors.Is(err, storage.ErrFenced) {
			t.Errorf("read: %v", err)
		}
	})
}

func TestSectionOutlivesItsEvictionAndItsSegment(t *testing.T) {
	withTailCache(t, storage.Options{TailCacheBytes: 4 << 10}, func(t *testing.T, s tailScene) {
		want := records(t, "first", 1, 1)
		appendDurable(t, s.p, want)
		section, err := s.p.Read(0, storage.ReadOptions{MaxBytes: 1 << 20})
		must.Succeed(t, err)
		defer section.Release()
		appendDurable(t, s.p, records(t, strings.Repeat("x", 4<<10), 1, 1))
		_, err = s.p.DeleteRecords(t.Context(), -1)
		must.Succeed(t, err)
		got := make([]byte, section.Size())
		calls := s.count(vfs.OpReadAt, ".log", func() { _, err = section.ReadAt(got, 0) })
		if err != nil || calls != 1 || !bytes.Equal(got, want) {
			t.Errorf("%d reads of the file, error %v, bytes %q", calls, err, got)
		}
	})
}

// Two engines get the same appends, and one has a cache that is too small for them.
func TestTailCacheAnswersAsTheFileDoes(t *testing.T) {
	testtier.Change(t)
	for seed := range uint64(10) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			withTailCache(t, storage.Options{TailCacheBytes: 16 << 10}, func(t *testing.T, cached tailScene) {
				plain := tailScene{journalBroker: newJournalBroker(t, newJournalServer(), "a", storage.Options{})}
				plain.p = plain.take("p")
				config := storage.DefaultConfig()
				config.SegmentBytes, config.Compact, config.MinCleanableDirtyRatio = 8<<10, true, 0
				for step := range int64(200) {
					for _, s := range []tailScene{cached, plain} {
						s.p.SetConfig(config)
						s.randomStep(rand.New(rand.NewPCG(seed, uint64(step))), step)
					}
					random, bounds := rand.New(rand.NewPCG(uint64(step), seed)), plain.p.Offsets()
					for range 5 {
						offset := max(bounds.HighWatermark-random.Int64N(40), bounds.LogStart)
						o := storage.ReadOptions{MaxBytes: 2 + random.IntN(6000), AtLeastOneBatch: random.IntN(2) == 0, Committed: random.IntN(2) == 0}
						got, want := fetchFrom(t, cached.p, offset, o), fetchFrom(t, plain.p, offset, o)
						if !bytes.Equal(got.data, want.data) || got.more != want.more || !slices.Equal(got.aborted, want.aborted) {
							t.Fatalf("step %d, offset %d, %+v:\n got %+v\nwant %+v", step, offset, o, got, want)
						}
					}
				}
			})
		})
	}
}

func (s tailScene) randomStep(random *rand.Rand, step int64) {
	switch action := random.IntN(20); {
	case step%8 == 0:
		s.transaction(step, 2)
	case step%8 == 3:
		s.end(step-3, action < 10)
	case action == 0:
		_, err := s.p.DeleteRecords(s.t.Context(), max(s.p.Offsets().LastStable-5, 0))
		must.Succeed(s.t, err)
	case action < 3:
		must.Succeed(s.t, s.p.Compact(s.t.Context()))
	default:
		builder := batch.NewBuilder()
		for range 1 + random.IntN(3) {
			builder.Add(1, []byte{byte(random.IntN(9))}, bytes.Repeat([]byte{byte(step)}, random.IntN(700)))
		}
		b, err := builder.Build()
		must.Succeed(s.t, err)
		appendDurable(s.t, s.p, b)
		clear(b) // the producer's buffer is reused
	}
}
