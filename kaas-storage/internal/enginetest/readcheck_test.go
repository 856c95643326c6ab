package enginetest_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// flipBit inverts one bit of a file, counted from its start.
func flipBit(t *testing.T, dir vfs.Dir, name string, bit int64) {
	t.Helper()
	file, err := dir.OpenWrite(name)
	must.Succeed(t, err)
	one := make([]byte, 1)
	_, err = file.ReadAt(one, bit/8)
	must.Succeed(t, err)
	one[0] ^= 1 << (bit % 8)
	_, err = file.WriteAt(one, bit/8)
	must.Succeed(t, errors.Join(err, file.Close()))
}

// served consumes a log from an offset on and checks nothing. It returns the whole batches up to the
// first error, and the batches that the limit has cut.
func served(t *testing.T, p *storage.Partition, offset int64, maxBytes int) (whole, cut []batch.Batch, _ error) {
	t.Helper()
	for {
		section, err := p.Read(offset, storage.ReadOptions{MaxBytes: maxBytes, AtLeastOneBatch: true})
		if section == nil {
			return whole, cut, err
		}
		data := make([]byte, section.Size())
		_, err = section.ReadAt(data, 0)
		must.Succeed(t, err)
		section.Release()
		for len(data) > 0 {
			b, rest, err := batch.Next(data)
			if errors.Is(err, batch.ErrTruncated) {
				cut = append(cut, data)
				break
			}
			must.Succeed(t, err)
			whole = append(whole, b)
			offset = b.LastOffset() + 1
			data = rest
		}
	}
}

// twoEpochs returns a log that two leaders have written, and a third one leads. In its compacted
// form, every other batch is missing.
func twoEpochs(t *testing.T, compacted bool) (*bench, *storage.Partition) {
	b := newCompacted(t)
	b.config.SegmentBytes = 1 << 20
	b.config.IndexInterval = 100
	p := b.take()
	for epoch := range 3 {
		for i := range 2 {
			appendDurable(t, p, keyed(t, fmt.Sprint(epoch, i, "a=v"), fmt.Sprint(epoch, i, "b=v")))
			appendDurable(t, p, keyed(t, "same=v", "again=v"))
		}
		must.Succeed(t, p.Handover(t.Context()))
		p = b.take()
	}
	if compacted {
		must.Succeed(t, p.Compact(t.Context()))
	}
	return b, p
}

// fitsItsGap reports whether got is want with one batch at other offsets between its neighbors.
func fitsItsGap(got, want []batch.Batch) bool {
	ascending := slices.IsSortedFunc(got, func(a, b batch.Batch) int { return int(a.BaseOffset() - b.LastOffset() - 1) })
	return ascending && slices.EqualFunc(got, want, func(a, b batch.Batch) bool { return bytes.Equal(a[8:], b[8:]) })
}

func TestNoWrongBitIsServed(t *testing.T) {
	for name, compacted := range map[string]bool{"appended": false, "compacted": true} {
		inBubble(t, name, func(t *testing.T) {
			b, p := twoEpochs(t, compacted)
			want, _, err := served(t, p, 0, 1<<20)
			must.Succeed(t, err)
			row := b.storedManifest().Segments[0]
			dir := b.dir()
			defer dir.Close()
			for bit := range 8 * row.Bytes {
				flipBit(t, dir, row.Name().String(), bit)
				for _, maxBytes := range []int{1, 150, 1 << 20} {
					got, cut, err := served(t, p, 0, maxBytes)
					if compacted && err == nil && fitsItsGap(got, want) {
						continue
					}
					intact := int(bit / 8)
					if !isCorruption(err) || len(slices.Concat(got...)) > intact || !bytes.HasPrefix(slices.Concat(want...), slices.Concat(got...)) {
						t.Fatalf("bit %d, reads of %d bytes: %d batches, then %v", bit, maxBytes, len(got), err)
					}
					if len(slices.Concat(want[:len(got)+1]...)) <= intact && !compacted {
						t.Fatalf("bit %d, reads of %d bytes: only %d batches, then %v", bit, maxBytes, len(got), err)
					}
					for _, part := range cut {
						if !slices.ContainsFunc(got, func(b batch.Batch) bool { return bytes.HasPrefix(b, part) }) {
							t.Fatalf("bit %d: a part of the damaged batch is served", bit)
						}
					}
				}
				flipBit(t, dir, row.Name().String(), bit)
			}
		})
	}
}

// A read that begins anywhere walks over headers that it does not serve.
func TestNoWrongBitMakesAReadSkipRecords(t *testing.T) {
	for name, compacted := range map[string]bool{"appended": false, "compacted": true} {
		inBubble(t, name, func(t *testing.T) {
			b, p := twoEpochs(t, compacted)
			want, _, err := served(t, p, 0, 1<<20)
			must.Succeed(t, err)
			row := b.storedManifest().Segments[0]
			dir := b.dir()
			defer dir.Close()
			for bit := range 8 * row.Bytes {
				flipBit(t, dir, row.Name().String(), bit)
				all, _, wholeErr := served(t, p, 0, 1<<20)
				undetectable := compacted && wholeErr == nil && fitsItsGap(all, want)
				for i := 0; i < 4 && !undetectable; i++ {
					got, _, err := served(t, p, want[i].LastOffset(), 1<<20)
					if !bytes.HasPrefix(slices.Concat(want[i:]...), slices.Concat(got...)) || (err == nil && len(got) != len(want[i:])) {
						t.Fatalf("bit %d, from offset %d: %d batches, then %v", bit, want[i].LastOffset(), len(got), err)
					}
				}
				flipBit(t, dir, row.Name().String(), bit)
			}
		})
	}
}

func TestDamageOfALargeBatchIsFoundByEachKindOfRead(t *testing.T) {
	const valueBytes = 700 << 10
	direct := func(t *testing.T, p *storage.Partition, o storage.ReadOptions) *storage.Section {
		section, err := p.Read(0, o)
		must.Succeed(t, err)
		return section
	}
	loaded := func(t *testing.T, p *storage.Partition, o storage.ReadOptions) *storage.Section {
		time.Sleep(10 * time.Second)
		return readLoaded(t, p, 0, o)
	}
	for name, read := range map[string]func(*testing.T, *storage.Partition, storage.ReadOptions) *storage.Section{"direct": direct, "loaded": loaded} {
		for _, moved := range []bool{false, true} {
			inBubble(t, fmt.Sprint(name, "/moved=", moved), func(t *testing.T) {
				b := newBench(t, vfs.NewMem(64<<20), storage.Options{RetentionInterval: -1})
				other, err := openOther(b.fs)
				must.Succeed(t, err)
				p := b.take()
				large := records(t, strings.Repeat("v", valueBytes), 1, 1)
				for range 3 {
					appendDurable(t, p, slices.Clone(large))
				}
				direct(t, p, storage.ReadOptions{MaxBytes: 4 << 20}).Release() // an earlier check proves nothing
				b.flip(b.logs()[0], int64(len(large))+valueBytes-1)
				if moved {
					must.Succeed(t, move(b.fs, p, storage.MoveOptions{Volume: other}))
					p.Abandon()
					p = b.takeMoved()
				}
				section := read(t, p, storage.ReadOptions{MaxBytes: 4 << 20, Committed: true})
				defer section.Release()
				if section.Size() != int64(len(large)) || !section.More() || !isCorruption(p.Damage()) {
					t.Errorf("a section of %d bytes, and the damage %v", section.Size(), p.Damage())
				}
				if _, err := p.Read(1, storage.ReadOptions{MaxBytes: 100}); !isCorruption(err) {
					t.Errorf("a read of the first bytes of that batch: %v", err)
				}
			})
		}
	}
}

func TestLongPollVerifiesEachBatchOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFaulty(64 << 20)
		p := newBench(t, f, storage.Options{RetentionInterval: -1}).take()
		o := storage.ReadOptions{MaxBytes: 64 << 20, Loads: &storage.Loads{}}
		reads := 0
		for range 40 {
			appendDurable(t, p, records(t, strings.Repeat("v", 100<<10), 1, 1))
			f.set(func(op vfs.Op) error {
				if op.Kind == vfs.OpReadAt && op.After {
					reads++
				}
				return nil
			})
			section, err := p.Read(0, o)
			f.clear()
			must.Succeed(t, err)
			if section.Size() != p.Size() {
				t.Fatalf("a section of %d bytes from a log of %d", section.Size(), p.Size())
			}
			section.Release()
		}
		if reads != 2*40 {
			t.Errorf("%d reads, want one for the search and one for the check of each pass", reads)
		}
	})
}

func TestNoWrongHeaderIsUploaded(t *testing.T) {
	for name, at := range map[string]int64{"base offset": 7, "leader epoch": 15, "timestamp": 42} {
		inBubble(t, name, func(t *testing.T) {
			f := newTiered(t)
			f.add(stamped(t, 1))
			f.add(stamped(t, 2))
			dir := f.dir()
			defer dir.Close()
			flipBit(t, dir, fmt.Sprintf("%020d.%08x.log", 0, f.Epoch()), 8*at)
			if err := f.Tier(t.Context()); !isCorruption(f.Damage()) || len(f.objects()) > 0 {
				t.Errorf("the upload gives %v and %d objects; damage: %v", err, len(f.objects()), f.Damage())
			}
		})
	}
}
