package console

import (
	"iter"
	"testing"
	"testing/synctest"
)

func TestReaderHandsOverManyLinesAtOnceAndStaysBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const lineBytes = 64
		const perTurn = maxAheadBytes / (pieceOverhead + lineBytes)
		read := 0
		endless := func(int, func(string)) iter.Seq2[[]byte, error] {
			return func(yield func([]byte, error) bool) {
				for read = 1; yield(make([]byte, lineBytes), nil); read++ {
				}
			}
		}
		input := startReading(t.Context(), endless, lineBytes)
		var pieces []piece
		for turn := 1; turn <= 3; turn++ {
			synctest.Wait()
			if read != turn*perTurn {
				t.Fatalf("%d lines were read before turn %d, want %d in each", read, turn, perTurn)
			}
			<-input.ready
			var last bool
			if pieces, last = input.take(pieces); len(pieces) != perTurn || last {
				t.Fatalf("turn %d has %d lines, and is the last: %t", turn, len(pieces), last)
			}
		}
	})
}
