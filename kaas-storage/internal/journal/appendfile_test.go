package journal

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// zeroCounter is a file that only counts the zeros that are written ahead.
type zeroCounter struct {
	vfs.File

	zeros int64
}

func (*zeroCounter) WriteAt(data []byte, _ int64) (int, error) { return len(data), nil }

func (*zeroCounter) Truncate(int64) error { return nil }

func (f *zeroCounter) Extend(_, size int64) error {
	f.zeros += size
	return nil
}

func TestZerosFollowOnlyARunOfSmallWrites(t *testing.T) {
	counter := &zeroCounter{}
	f := appendFile{File: counter}
	small := make([]byte, 100)
	large := make([]byte, 2*smallWrite)
	for range 100 {
		must.Succeed(t, f.append(large))
		must.Succeed(t, f.append(small))
	}
	if counter.zeros != 0 {
		t.Errorf("%d zeros between large writes", counter.zeros)
	}
	for range 100 {
		must.Succeed(t, f.append(small))
	}
	if counter.zeros != zerosAhead {
		t.Errorf("%d zeros after small writes, want %d", counter.zeros, zerosAhead)
	}
}
