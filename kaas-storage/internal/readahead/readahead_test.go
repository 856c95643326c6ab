package readahead

import (
	"math/rand/v2"
	"os"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/bandwidth"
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
	return &Streams{Bandwidth: bandwidth.NewAccount(false), Budget: &Budget{}, Go: func(f func()) error { go f(); return nil }}, segments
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
