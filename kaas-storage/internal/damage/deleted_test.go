package damage

import (
	"path"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
)

// withWrongBits returns a log of four segments with one record each. Those at the offsets are damaged.
func withWrongBits(t *testing.T, offsets ...int) (p *storage.Partition, files []string) {
	b := newBroker(t, newDisk(), false)
	b.config.SegmentBytes, b.config.Compact = 1024, true
	p = b.create("p")
	for range 4 {
		b.produce(p, -1, 700)
	}
	must.Succeed(t, p.Handover(t.Context()))
	files = slices.Sorted(slices.Values(find(t, b.fs, "p", ".log")))
	for _, offset := range offsets {
		rewrite(t, b.fs, files[offset], func(data []byte) []byte {
			data[200] ^= 1
			return data
		})
	}
	return b.mustTake("p"), files
}

func deleteBefore(t *testing.T, p *storage.Partition, offset int64) {
	t.Helper()
	_, err := p.DeleteRecords(t.Context(), offset)
	must.Succeed(t, err)
	synctest.Wait()
}

func TestDamageEndsWithItsSegment(t *testing.T) {
	inBubble(t, "found by reads", func(t *testing.T) {
		p, files := withWrongBits(t, 1, 2)
		for _, offset := range []int64{1, 2, 1} {
			if _, err := p.Read(offset, storage.ReadOptions{MaxBytes: 1 << 20}); !isDamage(err) {
				t.Fatalf("the read at offset %d gives %v", offset, err)
			}
		}
		for _, start := range []int64{1, 2} {
			deleteBefore(t, p, start)
			if err := p.Damage(); err == nil || !strings.Contains(err.Error(), path.Base(files[start])) {
				t.Errorf("with log start %d, the damage is %v", start, err)
			}
		}
		if deleteBefore(t, p, 3); p.Damage() != nil {
			t.Errorf("the damage of deleted records is reported: %v", p.Damage())
		}
	})
	inBubble(t, "found by compaction", func(t *testing.T) {
		p, _ := withWrongBits(t, 1, 2)
		must.Succeed(t, p.Compact(t.Context()))
		if deleteBefore(t, p, 1); p.Damage() == nil {
			t.Error("the damage is not reported")
		}
		if deleteBefore(t, p, 2); p.CompactionError() == nil {
			t.Error("the second unreadable batch is not reported")
		}
		if deleteBefore(t, p, 3); p.Damage() != nil || p.CompactionError() != nil {
			t.Errorf("deleted records are reported: %v, and %v", p.Damage(), p.CompactionError())
		}
	})
}
