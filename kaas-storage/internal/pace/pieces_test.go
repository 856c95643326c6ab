package pace

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestReadsFromTheKernelsReadAheadDoNotGrowPieces(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const ahead, perByte = 1 << 20, 200 * time.Nanosecond // 5 MB/s
		var p Pieces
		for i, cached := 0, int64(0); i < 100; i++ {
			size, took := p.Size(), time.Duration(0)
			if i > 20 && size > firstPiece {
				t.Fatalf("piece %d has %d bytes", i, size)
			}
			for cached -= size; cached < 0; cached += ahead {
				took += ahead * perByte
			}
			p.Done(size, took)
		}
	})
}
