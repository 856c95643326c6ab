package batch_test

import (
	"errors"
	"reflect"
	"slices"
	"testing"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

func TestZeroRulesKeepOrRejectRecords(t *testing.T) {
	const now = 1_700_000_000_000
	refused := []string{"MaxBytes", "Now", "MaxBefore", "MaxAfter"}
	eachField(t, func(t *testing.T, field string, leaveOut func(*batch.Rules)) {
		r := batch.Rules{
			Version: 9, MaxBytes: 1 << 10, SegmentBytes: 1 << 20, Compacted: true, Compression: batch.Gzip,
			Levels: batch.Levels{Gzip: 1, Lz4: 1, Zstd: 1}, Now: now, MaxBefore: 10, MaxAfter: 10,
			MaxDecompressed: 1 << 10,
		}
		leaveOut(&r)
		builder := batch.NewBuilder()
		builder.Add(now-1, []byte("a"), []byte("1"))
		builder.Add(now+1, []byte("b"), []byte("2"))
		built, err := builder.Build()
		if err != nil {
			t.Fatal(err)
		}
		valid, err := batch.Validate(built, r, nil)
		if _, rejected := errors.AsType[*batch.RejectedError](err); rejected != slices.Contains(refused, field) {
			t.Fatalf("Validate: %v", err)
		} else if rejected {
			return
		}
		got := ""
		for record, err := range valid.Records(nil, batch.SiteTool, 0) {
			if err != nil {
				t.Fatal(err)
			}
			got += string(record.Key) + string(record.Value)
		}
		if got != "a1b2" {
			t.Errorf("records %q", got)
		}
	})
}

// eachField runs test for each exported field of T, including nested ones, and once for none.
// leaveOut sets that field to its zero value.
func eachField[T any](t *testing.T, test func(t *testing.T, field string, leaveOut func(*T))) {
	t.Run("complete", func(t *testing.T) { test(t, "", func(*T) {}) })
	var visit func(prefix string, parent []int, of reflect.Type)
	visit = func(prefix string, parent []int, of reflect.Type) {
		for f := range of.Fields() {
			if !f.IsExported() {
				continue
			}
			name, index := prefix+f.Name, slices.Concat(parent, f.Index)
			t.Run(name, func(t *testing.T) {
				test(t, name, func(o *T) { reflect.ValueOf(o).Elem().FieldByIndex(index).SetZero() })
			})
			if f.Type.Kind() == reflect.Struct {
				visit(name+".", index, f.Type)
			}
		}
	}
	visit("", nil, reflect.TypeFor[T]())
}
