package storagecheck

import (
	"io"
	"reflect"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestZeroOptions(t *testing.T) {
	refused := []string{"Dir", "Freeze", "Wait"}
	eachField(t, func(t *testing.T, field string, leaveOut func(*Options)) {
		o := Options{Dir: "a", SecondMount: "b", ClaimCheck: "auto", JSON: true, Freeze: 5 * time.Second, Wait: time.Minute}
		taker := Options{Dir: "a", Role: roleTaker, Peer: "x", Freeze: o.Freeze, Wait: o.Wait}
		leaveOut(&o)
		leaveOut(&taker)
		if _, err := taker.complete(); (err != nil) != (slices.Contains(refused, field) || field == "Role" || field == "Peer") {
			t.Errorf("one side: %v", err)
		}
		if _, err := o.complete(); (err != nil) != slices.Contains(refused, field) {
			t.Fatalf("both sides: %v", err)
		} else if err != nil {
			return
		}
		synctest.Test(t, func(t *testing.T) {
			disk := vfs.NewMem(0)
			holder, taker := sideOf(disk, "a", vfs.Mount{}), sideOf(disk, "b", vfs.Mount{})
			if err := runBoth(t.Context(), &o, holder, taker, io.Discard, io.Discard); err != nil {
				t.Error(err)
			}
		})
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
