package reader_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"iter"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// batchBytes is the size of the batch that the step "." appends below offset 10.
const batchBytes = 70

// threeSegments has the offsets 0 to 8.
func threeSegments(t *testing.T) vfs.FS {
	disk := vfs.NewMem(0)
	newWriter(t, disk, segmentsOf(3*batchBytes)).play(". . . . . . . . .").close()
	return disk
}

// bothReaders calls check with the records of a Reader, and then with those of a Log.
func bothReaders(t *testing.T, disk vfs.FS, from int64, check func(name string, records iter.Seq2[storage.Record, error])) {
	t.Helper()
	check("Reader", open(t, disk, "p").Read(t.Context(), from))
	log, err := storage.OpenLog(t.Context(), disk, "p")
	if err != nil {
		check("OpenLog", func(yield func(storage.Record, error) bool) { yield(storage.Record{}, err) })
		return
	}
	defer log.Close(t.Context())
	check("Log", log.Read(from))
}

func wantDamage(t *testing.T, what string, err error, file string, position int64) {
	t.Helper()
	damage, is := errors.AsType[*storage.CorruptionError](err)
	if !is || !strings.HasSuffix(damage.Dir, "p") || damage.File != file || damage.Offset != position || !strings.Contains(err.Error(), "WithRepair") {
		t.Errorf("%s: %v; want damage of %s at %d, and the remedy", what, err, file, position)
	}
}

func TestEachDamagedByteIsLocated(t *testing.T) {
	const leaderEpochAt = 12 // no checksum covers it, and no record depends on it
	for at := range int64(3 * batchBytes) {
		if at%batchBytes/4 == leaderEpochAt/4 {
			continue
		}
		for _, bit := range []byte{1, 0x80} {
			disk := threeSegments(t)
			edit(t, disk, fileAt(3, "log"), func(data []byte) []byte { data[at] ^= bit; return data })
			bothReaders(t, disk, 0, func(name string, records iter.Seq2[storage.Record, error]) {
				got, err := offsets(t, records)
				wantDamage(t, fmt.Sprintf("%s, bit %x of byte %d", name, bit, at), err, fileAt(3, "log"), at/batchBytes*batchBytes)
				if int64(len(got)) != 3+at/batchBytes {
					t.Errorf("%s, byte %d: read %v before the damage", name, at, got)
				}
			})
		}
	}
}

func TestBatchWithTheOffsetOfALaterOne(t *testing.T) {
	disk := threeSegments(t)
	edit(t, disk, fileAt(3, "log"), func(data []byte) []byte { batch.Batch(data[batchBytes:]).SetBaseOffset(5); return data })
	bothReaders(t, disk, 5, func(name string, records iter.Seq2[storage.Record, error]) {
		_, err := offsets(t, records)
		wantDamage(t, name, err, fileAt(3, "log"), batchBytes)
	})
}

func TestLostBytesAndFilesAreLocated(t *testing.T) {
	cut := func(size int) func([]byte) []byte { return func(data []byte) []byte { return data[:size] } }
	remove := func([]byte) []byte { return nil }
	for name, c := range map[string]struct {
		base     int64
		change   func([]byte) []byte
		named    int64
		position int64
		says     string
	}{
		"cut in a header":     {3, cut(batchBytes + 20), 3, batchBytes, "truncated"},
		"cut in the records":  {3, cut(2*batchBytes - 2), 3, batchBytes, "truncated"},
		"cut between batches": {3, cut(batchBytes), 3, batchBytes, "offsets 4 to 5 are missing: this file is truncated"},
		"emptied":             {3, cut(0), 3, 0, "offsets 3 to 5 are missing: this file is empty"},
		"zeroed":              {3, func(data []byte) []byte { clear(data[batchBytes:]); return data }, 3, batchBytes, "header is damaged"},
		"last one cut":        {6, cut(batchBytes), 6, batchBytes, "truncated: it has 70 of 210 bytes"},
		"first one removed":   {0, remove, 0, -1, "segment with offset 0 is missing"},
		// Without its indexes, nothing says that the first one ended there.
		"middle one removed": {3, remove, 0, 3 * batchBytes, "the segment " + fileAt(3, "log") + " is missing"},
		"last one removed":   {6, remove, 6, -1, "is missing"},
	} {
		disk := threeSegments(t)
		edit(t, disk, fileAt(c.base, "log"), c.change)
		if name == "middle one removed" {
			_, err := offsets(t, open(t, disk, "p").Read(t.Context(), 0))
			wantDamage(t, "with its index left", err, fileAt(3, "log"), -1)
			edit(t, disk, fileAt(3, "timeindex"), remove)
		}
		bothReaders(t, disk, 0, func(reader string, records iter.Seq2[storage.Record, error]) {
			_, err := offsets(t, records)
			wantDamage(t, reader+", "+name, err, fileAt(c.named, "log"), c.position)
			if !strings.Contains(fmt.Sprint(err), c.says) {
				t.Errorf("%s, %s: %v; want %q", reader, name, err, c.says)
			}
		})
	}
}

func TestLostManifestIsDamage(t *testing.T) {
	for _, olderIsLeft := range []bool{false, true} {
		disk := threeSegments(t)
		dir, err := disk.OpenDir("p")
		must.Succeed(t, err)
		defer dir.Close()
		dir.Remove("manifest.00000000") // unless the writer has
		if must.Succeed(t, dir.Remove("manifest.00000001")); olderIsLeft {
			must.Succeed(t, manifest.InitEmpty(dir, 0))
		}
		_, reading := storage.OpenReader(disk, "p")
		_, writing := storage.OpenLog(t.Context(), disk, "p")
		for _, err := range []error{reading, writing} {
			if text := fmt.Sprint(err); !strings.Contains(text, "is missing") || !strings.Contains(text, "WithRepair") ||
				errors.Is(err, storage.ErrNoManifest) == olderIsLeft {
				t.Errorf("with an older manifest: %t: %v", olderIsLeft, err)
			}
		}
		if _, err := storage.OpenReader(disk, "."); !strings.Contains(fmt.Sprint(err), "is not a log") || strings.Contains(err.Error(), "WithRepair") {
			t.Errorf("the log's parent: %v", err)
		}
		newWriter(t, disk, storage.WithRepair()).close()
		if got, err := offsets(t, open(t, disk, "p").Read(t.Context(), 0)); len(got) != 9 || err != nil {
			t.Errorf("after the repair: %v, %v", got, err)
		}
	}
}

func TestFileIsCutUnderAnOpenLog(t *testing.T) {
	disk := vfs.NewMem(0)
	w := newWriter(t, disk)
	for range 3 {
		_, err := w.Append(t.Context(), storage.Record{Value: make([]byte, 10_000)})
		must.Succeed(t, err)
	}
	w.checkpoint()
	dir, err := disk.OpenDir("p")
	must.Succeed(t, err)
	defer dir.Close()
	file, err := dir.OpenWrite(fileAt(0, "log"))
	must.Succeed(t, err)
	defer file.Close()
	must.Succeed(t, file.(vfs.Extender).Truncate(15_000))
	for _, err = range w.Read(0) {
	}
	wantDamage(t, "Log", err, fileAt(0, "log"), 10_072)
}

func TestDamagedTransactionIndexIsAnError(t *testing.T) {
	for name, c := range map[string]struct {
		change   func([]byte) []byte
		position int64
	}{
		"missing":        {func([]byte) []byte { return nil }, 0},
		"other producer": {func(data []byte) []byte { data[9]++; return data }, -1},
	} {
		disk := vfs.NewMem(0)
		newWriter(t, disk, segmentsOf(14)).play("a . a- .").close()
		edit(t, disk, fileAt(2, "txnindex"), c.change)
		got, err := offsets(t, open(t, disk, "p").Read(t.Context(), 0))
		if wantDamage(t, name, err, fileAt(2, "txnindex"), c.position); got != nil {
			t.Errorf("%s: read %v", name, got)
		}
	}
}

func TestUndecodableBatchCanBeSkipped(t *testing.T) {
	disk := threeSegments(t)
	edit(t, disk, fileAt(3, "log"), func(data []byte) []byte {
		b := data[batchBytes : 2*batchBytes]
		b[22] |= byte(batch.Gzip)
		binary.BigEndian.PutUint32(b[17:], crc32.Checksum(b[21:], crc32.MakeTable(crc32.Castagnoli)))
		return data
	})
	bothReaders(t, disk, 0, func(name string, records iter.Seq2[storage.Record, error]) {
		_, err := offsets(t, records)
		if !errors.Is(err, batch.ErrMalformed) || !strings.Contains(err.Error(), fileAt(3, "log")+" at byte 70") || !strings.Contains(err.Error(), "read from offset 5") {
			t.Errorf("%s: %v", name, err)
		}
	})
}
