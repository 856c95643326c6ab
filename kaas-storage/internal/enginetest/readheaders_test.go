package enginetest_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func scanOffsets(t *testing.T, p *storage.Partition, maxBytes int) (offsets []int64, err error) {
	t.Helper()
	section, err := p.Read(0, storage.ReadOptions{MaxBytes: maxBytes})
	must.Succeed(t, err)
	defer section.Release()
	err = p.ScanHeaders(section, make([]byte, 100), func(header batch.Batch, position, size int64) bool {
		whole := make(batch.Batch, size)
		if _, err := section.ReadAt(whole, position); err != nil || !whole.ValidCRC() || whole.BaseOffset() != header.BaseOffset() {
			t.Errorf("the batch of offset %d is not at position %d: %v", header.BaseOffset(), position, err)
		}
		offsets = append(offsets, header.BaseOffset())
		return true
	})
	return offsets, err
}

func TestScanHeaders(t *testing.T) {
	inBubble(t, "fillers and a cut batch", func(t *testing.T) {
		f := newFollower(t)
		must.Succeed(t, f.mirror(sourceBatch(3, 2), sourceBatch(5, 2), sourceBatch(20, 2)))
		for maxBytes, want := range map[int][]int64{1 << 20: {3, 5, 20}, 2*len(sourceBatch(3, 2)) - 1: {3}} {
			if got, err := scanOffsets(t, f.Partition, maxBytes); err != nil || !slices.Equal(got, want) {
				t.Errorf("%d bytes: offsets %v, %v", maxBytes, got, err)
			}
		}
	})
}

// Each of these would make a share group skip records.
func TestScanHeadersEndsBeforeDamage(t *testing.T) {
	for name, c := range map[string]struct {
		at    int64
		value byte
	}{"base offset": {7, 2}, "control bit": {22, 0x20}, "last offset": {26, 9}, "record count": {60, 0}} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, vfs.NewMem(16<<20), storage.Options{RetentionInterval: -1})
			p := b.take()
			for range 3 {
				appendDurable(t, p, stamped(t, 1))
			}
			dir := b.dir()
			defer dir.Close()
			file, err := dir.OpenWrite(b.logs()[0])
			must.Succeed(t, err)
			_, err = file.WriteAt([]byte{c.value}, p.Size()/3+c.at)
			must.Succeed(t, errors.Join(err, file.Close()))
			got, err := scanOffsets(t, p, 1<<20)
			if err != nil || !isCorruption(p.Damage()) || !slices.Equal(got, []int64{0}) {
				t.Errorf("offsets %v, %v; damage: %v", got, err, p.Damage())
			}
		})
	}
}
