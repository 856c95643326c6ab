package gunzip_test

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/kaas-rs/kaas/kaas-codec/internal/gunzip"
)

const limit = 1 << 20

// content mixes matches of all lengths and distances with bytes so skewed that some get long codes.
func content(random *rand.Rand, size int) []byte {
	b := []byte("ab")
	for len(b) < size {
		if random.IntN(8) > 0 {
			b = append(b, byte(random.ExpFloat64()*12))
			continue
		}
		from := len(b) - 1 - random.IntN(min(len(b), 1<<random.IntN(16)))
		for i := range random.IntN(2 << random.IntN(9)) {
			b = append(b, b[from+i])
		}
	}
	return b[:size]
}

func compress(t testing.TB, level int, parts ...[]byte) []byte {
	t.Helper()
	var out bytes.Buffer
	w, err := gzip.NewWriterLevel(&out, level)
	for i, part := range parts {
		if i > 0 {
			err = errors.Join(err, w.Flush())
		}
		_, failed := w.Write(part)
		err = errors.Join(err, failed)
	}
	if err = errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// decodeLikeTheLibrary fails if Decode accepts what the library refuses, or gives other bytes.
func decodeLikeTheLibrary(t *testing.T, stream []byte) bool {
	t.Helper()
	got, ok := gunzip.Decode(nil, stream, limit)
	if !ok {
		return false
	}
	r, err := gzip.NewReader(bytes.NewReader(stream))
	if err != nil {
		t.Fatal(err)
	}
	if want, err := io.ReadAll(r); err != nil || !bytes.Equal(got, want) {
		t.Fatalf("decoded %d bytes, and the library %d: %v", len(got), len(want), err)
	}
	return true
}

func TestDecodesWhatCompressorsWrite(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for _, level := range []int{gzip.NoCompression, gzip.BestSpeed, gzip.DefaultCompression} {
		for _, size := range []int{0, 1, 30, 3000, 70_000, 300_000} {
			if stream := compress(t, level, content(random, size), content(random, size)); !decodeLikeTheLibrary(t, stream) {
				t.Errorf("level %d, twice %d bytes: not decoded", level, size)
			}
		}
	}
}

func TestLeavesOtherStreamsToALibrary(t *testing.T) {
	good := compress(t, gzip.BestSpeed, content(rand.New(rand.NewPCG(2, 2)), 3000))
	for name, stream := range map[string][]byte{
		"two members":     bytes.Repeat(good, 2),
		"cut short":       good[:len(good)-1],
		"above the limit": compress(t, gzip.NoCompression, make([]byte, limit+1)),
		"a large claim":   compress(t, gzip.BestSpeed, make([]byte, limit)),
	} {
		if _, ok := gunzip.Decode(nil, stream, limit); ok {
			t.Errorf("%s: decoded", name)
		}
	}
}

func TestEveryWrongBit(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 3))
	stream := compress(t, gzip.DefaultCompression, content(random, 3000), []byte("a short block, a short block"))
	for bit := range 8 * len(stream) {
		stream[bit/8] ^= 1 << (bit % 8)
		decodeLikeTheLibrary(t, stream)
		stream[bit/8] ^= 1 << (bit % 8)
	}
}

func FuzzDecode(f *testing.F) {
	random := rand.New(rand.NewPCG(4, 4))
	for _, size := range []int{0, 30, 3000} {
		f.Add(compress(f, gzip.DefaultCompression, content(random, size), content(random, size)))
	}
	f.Fuzz(func(t *testing.T, stream []byte) { decodeLikeTheLibrary(t, stream) })
}
