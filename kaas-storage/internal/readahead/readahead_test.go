package readahead

import (
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const roundTrip = time.Millisecond

// server stands for all files of a log, and counts their reads.
type server struct {
	vfs.File
	calls, bytes atomic.Int64
}

func (s *server) OSFile() *os.File { return nil }

func (s *server) ReadAt(p []byte, _ int64) (int, error) {
	s.calls.Add(1)
	s.bytes.Add(int64(len(p)))
	time.Sleep(roundTrip)
	return len(p), nil
}

func (s *server) log(count, size int64) (streams *Streams, segments []*segment.Segment) {
	for base := range count {
		next := segment.New(nil, base, 1, segment.FileInherited)
		next.Log.Adopt(s)
		next.Committed.Store(size)
		next.End.Store(base + 1)
		segments = append(segments, next)
	}
	return &Streams{Gate: &Gate{}, Budget: &Budget{}, Go: func(f func()) error { go f(); return nil }}, segments
}

func TestSequentialConsumerDoesNotWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const count, size, advance = 4, 8 << 20, 600_000
		var files server
		streams, segments := files.log(count, size)
		for i := range segments {
			for from := int64(0); from < size; from += advance {
				began := time.Now()
				if streams.Load(segments[i], from, min(from+ChunkBytes, size)); i > 1 && time.Since(began) > 0 {
					t.Errorf("waited at position %d of segment %d", from, i)
				}
				streams.ReadAhead(segments[i:], from)
				time.Sleep(2 * roundTrip)
			}
		}
		if calls, bytes := files.calls.Load(), files.bytes.Load(); bytes != count*size || calls > bytes>>20*5/4 {
			t.Errorf("%d calls read %d bytes of %d", calls, bytes, count*size)
		}
	})
}

func TestConsumersThatStopWasteAFifthAtMost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var files server
		streams, segments := files.log(1, 1<<30)
		random, served := rand.New(rand.NewPCG(1, 2)), int64(0)
		for range 2 * maxStreams {
			from := random.Int64N(1000) * ChunkBytes
			for range 1 + random.IntN(4) {
				streams.Load(segments[0], from, from+ChunkBytes)
				streams.ReadAhead(segments, from)
				from, served = from+ChunkBytes, served+ChunkBytes
			}
			time.Sleep(roundTrip)
			if read := files.bytes.Load(); read > served*6/5 {
				t.Fatalf("read %d bytes for %d", read, served)
			}
		}
		before := streams.Budget.unread
		time.Sleep(streamIdleAfter)
		if streams.Expire(); before == 0 || streams.Budget.unread != 0 {
			t.Errorf("%d bytes were unread, and %d still count", before, streams.Budget.unread)
		}
	})
}

func TestRepeatedSectionIsReadAgainAfterAPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var files server
		streams, segments := files.log(1, ChunkBytes)
		for i, pause := range []time.Duration{0, 5 * time.Second} {
			time.Sleep(pause)
			streams.Load(segments[0], 0, ChunkBytes)
			if streams.Load(segments[0], 0, ChunkBytes); files.calls.Load() != int64(i+1) {
				t.Errorf("%d reads after a pause of %v, want %d", files.calls.Load(), pause, i+1)
			}
		}
	})
}

func TestBudgetBoundsUnreadBytes(t *testing.T) {
	var b Budget
	b.earn(1 << 40)
	all := b.spend(maxUnread)
	if b.earn(1 << 40); !all || b.spend(1) {
		t.Errorf("%d bytes are unread, want %d", b.unread, maxUnread)
	}
}

func TestGateYieldsToCommits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Gate
		expect := func(after string, roundTrips int) {
			t.Helper()
			var reads sync.WaitGroup
			began := time.Now()
			for range 32 {
				reads.Go(func() { g.Do(Ahead, ChunkBytes, func() { time.Sleep(roundTrip) }) })
			}
			if reads.Wait(); time.Since(began) != time.Duration(roundTrips)*roundTrip {
				t.Errorf("after %s, 32 reads took %v, want %v", after, time.Since(began), time.Duration(roundTrips)*roundTrip)
			}
		}
		commit := func(took time.Duration) {
			for range 64 {
				g.Do(Ahead, 0, func() { g.NoteSync(took) })
			}
		}
		g.NoteSync(3 * roundTrip)
		g.Do(Ahead, maxWindow, func() {}) // the window starts small
		expect("a commit without reads", 2)
		commit(6 * roundTrip)
		expect("slow commits", 32)
		commit(3 * roundTrip)
		expect("fast commits", 2)
		commit(6 * roundTrip)
		time.Sleep(2 * commitsIdleAfter)
		expect("the last commit", 2)
	})
}

func TestGatePassesACallThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Gate
		g.Do(Demanded, 0, func() { time.Sleep(5 * time.Second) }) // forgotten a minute later
		time.Sleep(time.Minute)
		began := time.Now()
		go g.Do(Demanded, maxWindow, func() { <-t.Context().Done() })
		var order []Priority
		var reads sync.WaitGroup
		for _, priority := range []Priority{Ahead, Demanded} {
			synctest.Wait()
			reads.Go(func() { g.Do(priority, maxWindow, func() { order = append(order, priority) }) })
		}
		if reads.Wait(); !slices.Equal(order, []Priority{Demanded, Ahead}) || time.Since(began) != minStallTimeout {
			t.Errorf("calls ran in the order %v, after %v", order, time.Since(began))
		}
	})
}

func TestDemandedReadsDoNotStarveReadAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Gate
		var others sync.WaitGroup
		defer others.Wait()
		for range 3 {
			others.Go(func() {
				for range 500 {
					g.Do(Demanded, maxWindow, func() { time.Sleep(roundTrip) })
				}
			})
		}
		synctest.Wait()
		began := time.Now()
		if g.Do(Ahead, ChunkBytes, func() {}); time.Since(began) > 200*roundTrip {
			t.Errorf("waited for %v", time.Since(began))
		}
	})
}

func TestGateDoesNotFloodAThrottledServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Gate
		var reads sync.WaitGroup
		server := make(chan struct{}, 1) // one queue, served at 5 MiB/s
		serve := func(d time.Duration) {
			server <- struct{}{}
			time.Sleep(d)
			<-server
		}
		g.NoteSync(roundTrip)
		for range 400 {
			reads.Go(func() { g.Do(Demanded, ChunkBytes, func() { serve(210 * time.Millisecond) }) })
		}
		var syncs []time.Duration
		for began := time.Now(); time.Since(began) < time.Minute; {
			queued := time.Now()
			serve(roundTrip)
			syncs = append(syncs, time.Since(queued))
			g.NoteSync(time.Since(queued))
		}
		if longest, last := slices.Max(syncs), syncs[len(syncs)-1]; longest > 7*time.Second || last > time.Second {
			t.Errorf("the longest sync took %v, and the last one %v", longest, last)
		}
		reads.Wait()
	})
}

func TestGateKeepsTheQueueShortWithoutCommits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Gate
		var reads sync.WaitGroup
		server := make(chan struct{}, 1)
		for range 200 {
			reads.Go(func() {
				g.Do(Demanded, ChunkBytes, func() {
					queued := time.Now()
					server <- struct{}{}
					time.Sleep(20 * time.Millisecond)
					if <-server; time.Since(queued) >= 100*time.Millisecond {
						t.Errorf("a read took %v", time.Since(queued))
					}
				})
			})
		}
		reads.Wait()
	})
}

func TestCanceledCallLeavesTheGate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Gate
		go g.Do(Demanded, ChunkBytes, func() { time.Sleep(roundTrip) })
		synctest.Wait()
		canceled := make(chan struct{})
		close(canceled)
		g.Run(canceled, Ahead, maxWindow, func() { t.Error("the canceled call runs") })
		if waited, _ := g.Run(nil, Ahead, ChunkBytes, func() {}); waited != roundTrip {
			t.Errorf("the next call waited for %v", waited)
		}
	})
}
