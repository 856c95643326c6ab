package segment

import (
	"bytes"
	"math/rand/v2"
	"runtime"
	"sync"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestReadsWhileTheBufferIsFilledAndFlushed(t *testing.T) {
	dir, err := vfs.NewMem(0).OpenDir(".")
	if err != nil {
		t.Fatal(err)
	}
	s, budget := New(dir, 0, 1, FileMissing), &BufferBudget{Limit: 5 * pageBytes}
	file, err := s.Log.Acquire()
	if err != nil {
		t.Fatal(err)
	}
	const total = 2 << 20
	want := make([]byte, total)
	rand.NewChaCha8([32]byte{}).Read(want)
	readEnd := func(random *rand.Rand) (end int64) {
		end = s.Committed.Load()
		from := max(end-random.Int64N(8*pageBytes), 0)
		got := make([]byte, random.Int64N(end-from+1))
		if _, err := file.ReadAt(got, from); err != nil || !bytes.HasPrefix(want[from:], got) {
			t.Errorf("%d bytes at %d of %d are wrong: %v", len(got), from, end, err)
		}
		return end
	}
	var reader sync.WaitGroup
	reader.Go(func() {
		for random := rand.New(rand.NewPCG(1, 1)); readEnd(random) < total && !t.Failed(); {
			runtime.Gosched()
		}
	})
	random := rand.New(rand.NewPCG(1, 2))
	for end := int64(0); end < total && !t.Failed(); end = readEnd(random) {
		size := min(1+random.Int64N(2*pageBytes), total-end)
		if s.Buffer(budget, file, [][]byte{want[end : end+size/2], want[end+size/2 : end+size]}, end, size) {
			s.Committed.Add(size)
		} else if s.Buffered()+size <= budget.Limit || s.Flush() != nil {
			t.Errorf("a buffer of %d bytes takes no more", s.Buffered())
		}
	}
	reader.Wait()
	s.Log.Release()
	if s.Close(); budget.bytes.Load() != 0 || budget.buffers.Load() != 0 {
		t.Errorf("%d bytes in %d buffers are left", budget.bytes.Load(), budget.buffers.Load())
	}
}
