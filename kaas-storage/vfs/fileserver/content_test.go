package fileserver

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

func TestContentMatchesASlice(t *testing.T) {
	source := rand.NewChaCha8([32]byte{})
	random := rand.New(source)
	for range 50 {
		var c content
		var want []byte
		for range 10 {
			p, off := make([]byte, 1+random.IntN(1<<random.IntN(17))), random.IntN(5*pageSize)
			_, _ = source.Read(p)
			next := c.written(p, int64(off))
			if !bytes.Equal(c.bytes(), want) {
				t.Fatal("a write has changed the earlier content")
			}
			c, want = next, append(want, make([]byte, max(off+len(p)-len(want), 0))...)
			copy(want[off:], p)
			off = random.IntN(len(want) + 10)
			if got, rest := p[:c.readAt(p, int64(off))], want[min(off, len(want)):]; !bytes.Equal(got, rest[:min(len(p), len(rest))]) {
				t.Fatalf("%d bytes at %d differ", len(p), off)
			}
		}
	}
}
