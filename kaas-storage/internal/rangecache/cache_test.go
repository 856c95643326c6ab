package rangecache

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func block(offset int64) Range { return Range{First: offset, End: offset + 1, Size: 1} }

// fill loads as much of a window as the cache allows, and returns the number of blocks.
func fill(s *Set, offset, window int64) int64 {
	next, bytes := s.Missing(offset, min(window, s.Share()))
	for i := range bytes {
		s.LoadAhead(block(next+i)).Finish(nil, nil)
	}
	return max(bytes, 0)
}

func TestSetsShareReadAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := New(100, 8, func(int64) {})
		early, late := c.NewSet(), c.NewSet()
		fill(early, 0, 8)
		var got int64
		for offset := range int64(8) {
			early.Pin(offset).Release(true)
			fill(early, offset+1, 8)
			got += fill(late, 0, 8)
		}
		if got != 4 {
			t.Errorf("the later reader got %d of 8 blocks, want half", got)
		}
		time.Sleep(Protection)
		if got := fill(early, 50, 8); got != 8 {
			t.Errorf("the only reader got %d of 8 blocks", got)
		}
	})
}

func TestLoadWaitsForMemory(t *testing.T) {
	for name, c := range map[string]struct {
		err      error
		consumed bool
		wait     time.Duration
	}{"consumed": {consumed: true}, "failed": {err: errors.New("refused")}, "abandoned": {wait: Protection}} {
		synctest.Test(t, func(t *testing.T) {
			var used int64
			s, began := New(1, 0, func(delta int64) { used += delta }).NewSet(), time.Now()
			held, _ := s.Load(block(0))
			next, _ := s.Load(block(1))
			held.Finish(nil, c.err)
			held.Release(c.consumed)
			if err := next.AwaitMemory(t.Context()); err != nil || time.Since(began) != c.wait {
				t.Errorf("%s: waited for %v: %v", name, time.Since(began), err)
			}
			s.Close()
			next.Finish(nil, nil)
			if next.Release(false); used != 0 {
				t.Errorf("%s: a closed set holds %d bytes", name, used)
			}
		})
	}
}

func TestLoadReplacesShorterEntries(t *testing.T) {
	for _, stale := range []int64{0, 3} {
		s := New(100, 8, func(int64) {}).NewSet()
		s.LoadAhead(block(stale)).Finish("stale", nil)
		if e, created := s.Load(Range{First: 0, End: 10}); created {
			e.Finish("new", nil)
		}
		if got := s.Get(5); got != "new" {
			t.Errorf("after an entry at offset %d, offset 5 has %v", stale, got)
		}
	}
}
