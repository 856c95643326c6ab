package reader_test

import (
	"fmt"
	"iter"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// writer leads the log "p". Each value is its offset.
type writer struct {
	*storage.Log

	t         testing.TB
	sequences map[int64]int32
}

func newWriter(t testing.TB, disk vfs.FS, options ...storage.LogOption) *writer {
	t.Helper()
	quiet := storage.WithOptions(storage.Options{RetentionInterval: -1, CompactionInterval: -1, IdleAfter: 1 << 50})
	log, err := storage.OpenLog(t.Context(), disk, "p", append([]storage.LogOption{quiet}, options...)...)
	must.Succeed(t, err)
	t.Cleanup(func() { log.Close(t.Context()) })
	return &writer{log, t, map[int64]int32{}}
}

func segmentsOf(bytes int64) storage.LogOption {
	return storage.WithConfig(storage.Config{SegmentBytes: bytes})
}

// play takes a step for each word: "." is a record, "a" and "b" are records of two producers'
// transactions, "a+" commits and "a-" aborts.
func (w *writer) play(script string) *writer {
	w.t.Helper()
	p := w.Partition()
	for word := range strings.FieldsSeq(script) {
		producer, builder := int64(word[0]), batch.NewBuilder()
		var ticket storage.Ticket
		var err error
		if len(word) > 1 {
			ticket, err = p.AppendMarker(storage.MarkerAppend{ProducerID: producer, Marker: batch.Marker{Commit: word[1] == '+'}})
		} else {
			var o storage.AppendOptions
			if word != "." {
				builder.ProducerID, builder.ProducerEpoch, builder.BaseSequence, builder.Transactional = producer, 0, w.sequences[producer], true
				w.sequences[producer]++
				o.Verified, _ = p.Verify(producer, 0)
			}
			builder.Add(1000, []byte(word), fmt.Append(nil, p.Offsets().LogEnd))
			b, _ := builder.Build()
			ticket, err = p.Append(b, o)
		}
		must.Succeed(w.t, err)
		must.Succeed(w.t, ticket.WaitDurable(w.t.Context()))
	}
	return w
}

func (w *writer) close() {
	w.t.Helper()
	must.Succeed(w.t, w.Close(w.t.Context()))
}

// checkpoint moves the recovery point, as each snapshot does.
func (w *writer) checkpoint() (snapshot string) {
	w.t.Helper()
	snapshot = fmt.Sprint("snapshot", w.Partition().Offsets().LogEnd)
	must.Succeed(w.t, w.Snapshot(w.t.Context(), snapshot))
	return snapshot
}

func open(t testing.TB, disk vfs.FS, path string) *storage.Reader {
	t.Helper()
	r, err := storage.OpenReader(disk, path)
	must.Succeed(t, err)
	return r
}

// offsets returns the offsets of the records up to the first error.
func offsets(t testing.TB, records iter.Seq2[storage.Record, error]) (all []int64, err error) {
	t.Helper()
	for r, err := range records {
		if err != nil {
			return all, err
		}
		if string(r.Value) != fmt.Sprint(r.Offset) {
			t.Fatalf("offset %d has the value %s", r.Offset, r.Value)
		}
		all = append(all, r.Offset)
	}
	return all, nil
}

func expect(t *testing.T, r *storage.Reader, from int64, want string, bounds storage.ReaderBounds) {
	t.Helper()
	if got, err := offsets(t, r.Read(t.Context(), from)); err != nil || fmt.Sprint(got) != want {
		t.Errorf("from offset %d: %v, %v; want %s", from, got, err, want)
	}
	if got, err := r.Bounds(); err != nil || got != bounds {
		t.Errorf("bounds %+v, %v; want %+v", got, err, bounds)
	}
}

// edit changes a file of the log, or removes it if change returns nil.
func edit(t *testing.T, disk vfs.FS, name string, change func([]byte) []byte) {
	t.Helper()
	dir, err := disk.OpenDir("p")
	must.Succeed(t, err)
	defer dir.Close()
	data, err := vfs.ReadFile(dir, name, 1<<20)
	must.Succeed(t, err)
	if data = change(data); data == nil {
		must.Succeed(t, dir.Remove(name))
	} else {
		must.Succeed(t, vfs.WriteFileAtomic(dir, name, data))
	}
}

func fileAt(base int64, suffix string) string { return fmt.Sprintf("%020d.00000001.%s", base, suffix) }
