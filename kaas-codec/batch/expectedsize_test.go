package batch

import (
	"errors"
	"runtime"
	"testing"
)

func zerosBatch(t *testing.T, codec Compression, size int) Batch {
	t.Helper()
	builder := NewBuilder()
	builder.Compression = codec
	builder.Add(1, nil, make([]byte, size))
	made, err := builder.Build()
	if err != nil {
		t.Fatal(err)
	}
	return made
}

func TestExpectedSizeIsEnoughAndClose(t *testing.T) {
	const block = 128 << 10
	for _, codec := range []Compression{None, Gzip, Snappy, Lz4, Zstd} {
		for _, size := range []int{0, 1000, 1 << 20, 9 << 20} {
			b := zerosBatch(t, codec, size)
			expected := b.ExpectedSize()
			if _, err := b.walk(Limit(expected)); err != nil || expected > size+block+minBuffer {
				t.Errorf("%v, %d bytes: %d are expected: %v", codec, size, expected, err)
			}
			for cut := range min(len(b), 100) {
				if got := b[:cut].ExpectedSize(); got < minBuffer {
					t.Errorf("%v, cut at %d: %d are expected", codec, cut, got)
				}
			}
		}
	}
}

// A broker reserves the limit, so buffers that grow by copying could kill it.
func TestLargeBatchAllocatesLittleMoreThanItsLimit(t *testing.T) {
	const size = 40 << 20
	for _, codec := range []Compression{Gzip, Snappy, Lz4, Zstd} {
		b := zerosBatch(t, codec, size)
		for limit, want := range map[int]error{size + 1<<20: nil, size / 2: ErrDecompressedSize} {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			_, err := b.walk(Limit(limit))
			runtime.ReadMemStats(&after)
			if allocated := int(after.TotalAlloc - before.TotalAlloc); !errors.Is(err, want) || allocated > limit+2*overshoot {
				t.Errorf("%v with a limit of %d MiB: %d MiB allocated: %v", codec, limit>>20, allocated>>20, err)
			}
		}
	}
}
