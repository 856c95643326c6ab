package sequence

import (
	"cmp"
	"slices"
	"strconv"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	storage "github.com/kaas-rs/kaas/kaas-storage"
)

// check reads twice at each isolation level: from a warm cache, one fetch spans several objects.
func (w *world) check() {
	w.Helper()
	for _, committed := range []bool{false, true} {
		for _, maxBytes := range []int{200, 1 << 20} {
			read, end := w.consume(committed, maxBytes)
			must.Succeed(w.T, w.ledger.judge(read, committed, end))
		}
	}
}

// consume reads from the log start, and returns the values by offset.
func (w *world) consume(committed bool, maxBytes int) (read map[int64]int, end int64) {
	defer synctest.Wait()
	bounds := w.log.Offsets()
	if read, end = map[int64]int{}, bounds.HighWatermark; committed {
		end = bounds.LastStable
	}
	for offset := bounds.LogStart; offset < end; {
		section, err := w.log.ReadWait(w.Context(), offset, storage.ReadOptions{MaxBytes: maxBytes, AtLeastOneBatch: true, Committed: committed})
		if must.Succeed(w.T, err); section == nil && end < bounds.HighWatermark {
			break // in a gap before an open transaction
		}
		if section == nil {
			w.Fatalf("a consumer is stuck at offset %d of %+v", offset, bounds)
		}
		data := make([]byte, section.Size())
		_, err = section.ReadAt(data, 0)
		must.Succeed(w.T, err)
		var aborted []storage.AbortedTransaction
		if committed {
			aborted, err = section.Aborted()
			must.Succeed(w.T, err)
		}
		section.Release()
		next := w.parse(data, offset, aborted, read)
		if next == offset {
			w.Fatalf("a fetch at offset %d has no batch", offset)
		}
		offset = next
	}
	return read, end
}

// parse follows Kafka's consumer, which skips a producer from the first offset of an aborted
// transaction until an abort marker, or the end of the fetch.
func (w *world) parse(data []byte, offset int64, aborted []storage.AbortedTransaction, read map[int64]int) int64 {
	slices.SortFunc(aborted, func(a, b storage.AbortedTransaction) int { return cmp.Compare(a.FirstOffset, b.FirstOffset) })
	skipped := map[int64]bool{}
	for b, rest, err := batch.Next(data); err == nil && b.ValidCRC(); b, rest, err = batch.Next(rest) {
		for ; len(aborted) > 0 && aborted[0].FirstOffset <= b.LastOffset(); aborted = aborted[1:] {
			skipped[aborted[0].ProducerID] = true
		}
		if marker, is, _ := b.Marker(nil); is && !marker.Commit {
			delete(skipped, b.ProducerID())
		}
		for r := range b.Records(nil, batch.SiteTool, 1<<20) {
			if at := b.BaseOffset() + int64(r.OffsetDelta); !b.Control() && !skipped[b.ProducerID()] && at >= offset {
				value, err := strconv.Atoi(string(r.Value))
				must.Succeed(w.T, err)
				read[at] = value
			}
		}
		offset = max(offset, b.LastOffset()+1)
	}
	return offset
}
