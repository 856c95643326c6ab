package telemetry_test

import (
	"reflect"
	"slices"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kaas-rs/kaas/kaas-telemetry"
)

func TestZeroOptions(t *testing.T) {
	set(t, nil)
	eachField(t, func(t *testing.T, _ string, leaveOut func(*telemetry.Options)) {
		o := telemetry.Options{
			Process:  telemetry.Process{Version: "v1", Cluster: "orders", BrokerID: 7, Pod: "orders-7", Namespace: "kafka", Component: "operator"},
			Gatherer: prometheus.NewRegistry(),
		}
		leaveOut(&o)
		made, err := telemetry.New(t.Context(), o)
		if err != nil {
			t.Fatal(err)
		}
		defer made.Close()
		count(t, made)
		mention(t, scrape(t, made), "test_records")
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
