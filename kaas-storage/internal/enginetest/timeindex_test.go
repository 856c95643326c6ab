package enginetest_test

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// unordered are the timestamps of a log with one record in each batch. All but the last are in the
// first segment. One wrong bit turns the entry of offset 1 into one that offset 3 agrees with.
var unordered = []int64{10, 20, 40, 20, 50, 60, 70}

// indexedLog returns a closed log of the timestamps unordered, whose first segment is large enough to
// be searched by its index, and that segment's row.
func indexedLog(t *testing.T, filesystem vfs.FS) (*bench, segment.Row) {
	b := newBench(t, filesystem, storage.Options{RetentionInterval: -1})
	b.config.SegmentBytes = 145 << 10
	p := b.take()
	for _, timestamp := range unordered {
		builder := batch.NewBuilder()
		builder.Add(timestamp, nil, make([]byte, 23<<10))
		built, err := builder.Build()
		must.Succeed(t, err)
		appendDurable(t, p, built)
	}
	handOver(t, p)
	return b, b.storedManifest().Segments[0]
}

func handOver(t *testing.T, p *storage.Partition) {
	must.Succeed(t, p.Handover(t.Context()))
	<-p.Closed()
}

func timeIndexOf(row segment.Row) string {
	name := row.Name()
	name.Suffix = logdir.TimeSuffix
	return name.String()
}

// editRows rewrites the manifest's segment table.
func (b *bench) editRows(edit func(*segment.Row)) {
	m := b.storedManifest()
	dir := b.dir()
	defer dir.Close()
	for i := range m.Segments {
		edit(&m.Segments[i])
	}
	_, err := m.Write(dir)
	must.Succeed(b.t, err)
}

// expectSearches requires the right result of each search, or else reported damage if that is allowed.
func expectSearches(t *testing.T, p *storage.Partition, what string, mayFail bool) {
	t.Helper()
	for ms := int64(70); ms > 0; ms -= 5 {
		want := slices.IndexFunc(unordered, func(timestamp int64) bool { return timestamp >= ms })
		found, err := p.OffsetForTimestamp(t.Context(), ms, math.MaxInt64)
		if mayFail && isCorruption(err) {
			continue
		}
		if err != nil || found.Offset != int64(want) || found.LeaderEpoch != 1 {
			t.Fatalf("%s: the search for %d finds %+v, want offset %d: %v", what, ms, found, want, err)
		}
	}
	for limit := len(unordered); limit > 0; limit-- {
		want := slices.Index(unordered, slices.Max(unordered[:limit]))
		newest, err := p.MaxTimestampOffset(t.Context(), int64(limit))
		if mayFail && isCorruption(err) {
			continue
		}
		if err != nil || newest.Offset != int64(want) {
			t.Fatalf("%s: the largest timestamp below offset %d is at %+v: %v", what, limit, newest, err)
		}
	}
	if !mayFail && p.Damage() != nil {
		t.Fatalf("%s: %v", what, p.Damage())
	}
}

// Forms of the row, as this release and earlier ones leave it.
var rowForms = map[string]func(*segment.Row){
	"checksum":       func(*segment.Row) {},
	"wrong checksum": func(r *segment.Row) { r.TimeSum = new(uint32(1)) },
	"no checksum":    func(r *segment.Row) { r.TimeSum = nil },
	"no timestamp": func(r *segment.Row) {
		*r = segment.Row{Base: r.Base, Epoch: r.Epoch, Bytes: r.Bytes, Modified: r.Modified}
	},
}

func TestDamagedTimeIndexChangesNoSearch(t *testing.T) {
	for name, form := range rowForms {
		inBubble(t, name, func(t *testing.T) {
			b, row := indexedLog(t, vfs.NewMem(16<<20))
			dir := b.dir()
			defer dir.Close()
			index, err := vfs.ReadFile(dir, timeIndexOf(row), 1<<20)
			must.Succeed(t, err)
			try := func(what string, damaged []byte) {
				must.Succeed(t, vfs.WriteFileAtomic(dir, timeIndexOf(row), damaged))
				b.editRows(func(r *segment.Row) {
					if r.Base == row.Base {
						*r = row
						form(r)
					}
				})
				for range 2 { // the second leader has what the first has learned
					p := b.take()
					expectSearches(t, p, what, false)
					handOver(t, p)
				}
			}
			for bit := range 8 * len(index) {
				if inEntry := bit / 8 % segment.TimeEntrySize; inEntry == 0 || inEntry == 7 || inEntry == 11 {
					damaged := slices.Clone(index)
					damaged[bit/8] ^= 1 << (bit % 8)
					try(fmt.Sprint("bit ", bit), damaged)
				}
			}
			for size := 0; size < len(index); size += segment.TimeEntrySize / 2 {
				try(fmt.Sprint(size, " bytes"), index[:size])
			}
		})
	}
}

func TestWrongBatchHeaderChangesNoSearch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, row := indexedLog(t, vfs.NewMem(16<<20))
		p := b.take()
		dir := b.dir()
		defer dir.Close()
		for position := int64(0); position < row.Bytes; position += row.Bytes / 6 {
			for _, at := range []int64{7, 15, 22, 26, 42, 60} { // the low bytes of the fields that a search uses
				for bit := 8 * (position + at); bit < 8*(position+at+1); bit++ {
					flipBit(t, dir, row.Name().String(), bit)
					expectSearches(t, p, fmt.Sprint("bit ", bit), true)
					flipBit(t, dir, row.Name().String(), bit)
				}
			}
		}
	})
}

// A release that ignores the checksum drops it, and the next upgrade computes it again.
func TestTimeIndexIsComparedWithTheBatchesOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFaulty(16 << 20)
		b, row := indexedLog(t, f)
		search := func(ctx context.Context, p *storage.Partition, onRead func()) (reads int) {
			f.set(func(op vfs.Op) error {
				if op.Kind == vfs.OpReadAt && op.After && strings.HasSuffix(op.Name, ".log") {
					reads++
					onRead()
				}
				return nil
			})
			defer f.clear()
			_, _ = p.OffsetForTimestamp(ctx, 60, math.MaxInt64)
			synctest.Wait()
			return reads
		}
		lead := func() int {
			p := b.take()
			defer handOver(t, p)
			appendDurable(t, p, stamped(t, 80))
			return search(t.Context(), p, func() {})
		}
		trusted := lead()
		b.editRows(rowForms["no checksum"])
		upgrading := lead()
		sum := b.storedManifest().Segments[0].TimeSum
		if upgraded := lead(); upgrading <= trusted || upgraded != trusted || sum == nil || *sum != *row.TimeSum {
			t.Errorf("%d reads with the checksum, %d without it, and then %d", trusted, upgrading, upgraded)
		}

		// Each search is canceled at its first read, and the next one continues its work.
		b.editRows(rowForms["no checksum"])
		p := b.take()
		for range unordered {
			ctx, cancel := context.WithCancel(t.Context())
			search(ctx, p, cancel)
			cancel()
		}
		if reads := search(t.Context(), p, func() {}); reads != trusted {
			t.Errorf("%d reads after the canceled searches, want %d", reads, trusted)
		}
	})
}
