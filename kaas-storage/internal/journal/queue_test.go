package journal

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
)

func TestAppendWaitsWhileTheNextCommitIsFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const appends, fit = 8, 3
		w := newWriter("journal", nil, nil, Options{MaxBytes: 1 << 30})
		batches, results := [][]byte{make([]byte, maxPending/(fit+1))}, make(chan *Commit, appends)
		for range appends {
			go func() { results <- w.Append(nil, Entry{}, batches) }()
		}
		expect := func(count int) {
			t.Helper()
			if len(results) != count {
				t.Fatalf("%d appends have returned, want %d", len(results), count)
			}
			for range count {
				if refused := <-results == nil; refused != (w.Err() != nil) {
					t.Errorf("refused: %t, with the writer's error %v", refused, w.Err())
				}
			}
		}
		synctest.Wait()
		expect(fit)
		w.mu.Lock()
		w.takePendingLocked()
		w.mu.Unlock()
		synctest.Wait()
		expect(fit)
		w.Close(errors.New("closed"))
		synctest.Wait()
		expect(appends - 2*fit)
	})
}

func TestSmallAppendsDoNotPassALargeOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWriter("journal", nil, nil, Options{MaxBytes: 1 << 30})
		sizes := []int{3 * maxPending / 8, 3 * maxPending / 8, 3 * maxPending / 8, 100, 16 << 10}
		commits := make([]*Commit, len(sizes))
		for i, size := range sizes {
			go func() { commits[i] = w.Append(nil, Entry{}, [][]byte{make([]byte, size)}) }()
			synctest.Wait()
		}
		w.mu.Lock()
		first := w.takePendingLocked()
		w.mu.Unlock()
		synctest.Wait()
		if want := []*Commit{first, first, w.pending, w.pending, w.pending}; !slices.Equal(commits, want) {
			t.Errorf("the appends are in the commits %v, want %v", commits, want)
		}
	})
}

func TestRefusedAppendsKeepNoCapacity(t *testing.T) {
	w := newWriter("journal", nil, nil, Options{MaxBytes: 0})
	if w.Append(nil, Entry{}, nil) != nil || !w.capacity.TryAcquire(maxPending) {
		t.Error("a full journal has accepted an entry, or kept its capacity")
	}
}

func TestSpareEntriesLastAsLongAsTheLoad(t *testing.T) {
	var s spareEntries
	data := make([]byte, 1<<20)
	overlap := func() {
		for _, e := range [...]entries{s.take(), s.take()} {
			e.data = append(e.data, data...)
			s.put(e)
		}
		s.shrink()
	}
	if n := testing.AllocsPerRun(10, overlap); n > 0 {
		t.Errorf("two overlapping commits allocate %v times", n)
	}
	data = data[:100]
	if overlap(); len(s.free) > 0 {
		t.Errorf("small commits keep %d large buffers", len(s.free))
	}
}
