package tailcache_test

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/tailcache"
)

// log is a file whose batches have one record each, and of whose writes some are cached.
type log struct {
	cached    *tailcache.File
	data      []byte
	positions []int64 // by offset
	added     []bool  // likewise
}

func (l *log) write(t *testing.T, random *rand.Rand, add bool) (grown int64) {
	position := int64(len(l.data))
	var batches [][]byte
	for range 1 + random.IntN(4) {
		builder := batch.NewBuilder()
		builder.Add(1, nil, bytes.Repeat([]byte{byte(random.Int())}, random.IntN(300)))
		b, err := builder.Build()
		if err != nil {
			t.Fatal(err)
		}
		b.SetBaseOffset(int64(len(l.positions)))
		l.positions, l.added = append(l.positions, int64(len(l.data))), append(l.added, add)
		l.data, batches = append(l.data, b...), append(batches, b)
	}
	if !add {
		return 0
	}
	return l.cached.Add(position, batches)
}

func TestCacheAgreesWithItsFilesAndKeepsItsLimit(t *testing.T) {
	const limit = 20_000
	random, cache := rand.New(rand.NewPCG(1, 2)), tailcache.New(limit)
	logs := []*log{{cached: cache.NewFile()}, {cached: cache.NewFile()}, {cached: cache.NewFile()}}
	size := int64(0)
	for range 200 {
		l, add := logs[random.IntN(len(logs))], random.IntN(5) > 0
		size += l.write(t, random, add)
		if _, _, found := l.cached.Find(int64(len(l.positions) - 1)); found != add {
			t.Fatalf("the last write: added %t, found %t", add, found)
		}
		held := int64(0)
		for _, l := range logs {
			held += l.check(t)
		}
		if held > size || size > limit {
			t.Fatalf("%d bytes are held, and %d counted", held, size)
		}
	}
	if size < limit*9/10 {
		t.Errorf("only %d bytes are in use", size)
	}
}

// check compares each batch, and the bytes from its middle to the end of the file. It returns the
// size of the batches that are cached.
func (l *log) check(t *testing.T) (held int64) {
	all := true // every batch from offset on is cached
	for offset := len(l.positions) - 1; offset >= 0; offset-- {
		position, size, found := l.cached.Find(int64(offset))
		if found && (!l.added[offset] || position != l.positions[offset]) {
			t.Fatalf("offset %d is at %d, want %d; added: %t", offset, position, l.positions[offset], l.added[offset])
		}
		held, all = held+size, all && found
		from := l.positions[offset] + 30
		end, whole := l.cached.Contains(from, int64(len(l.data))-from)
		if whole != all || whole && end != int64(len(l.positions)) {
			t.Fatalf("from offset %d: held %t up to %d, want %t", offset, whole, end, all)
		}
		if got := make([]byte, min(int64(len(l.data))-from, 2000)); l.cached.Copy(got, from) && !bytes.HasPrefix(l.data[from:], got) {
			t.Fatalf("other bytes at %d", from)
		}
	}
	return held
}
