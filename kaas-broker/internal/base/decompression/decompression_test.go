package decompression

import (
	"bytes"
	"context"
	"errors"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/limits"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// zeros is a batch that becomes so many bytes.
func zeros(t *testing.T, size int) []byte {
	t.Helper()
	builder := batch.NewBuilder()
	builder.Compression = batch.Gzip
	builder.Add(1, []byte("k"), make([]byte, size))
	made, err := builder.Build()
	if err != nil {
		t.Fatal(err)
	}
	return bytes.Clone(made)
}

// Records that become large wait for memory, and give up with their client; usual ones go on.
func TestLargeRecordsWaitForMemory(t *testing.T) {
	d, rules := New(limits.NewMemoryBudget(128<<20)), batch.DefaultRules()
	large := zeros(t, d.largestUsual+1)
	if err := d.large.Acquire(t.Context(), int64(d.largest)); err != nil {
		t.Fatal(err)
	}
	if _, err := d.Validate(t.Context(), zeros(t, 1000), rules, nil); err != nil {
		t.Errorf("usual records: %v", err)
	}
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := d.Validate(gone, large, rules, nil); !errors.Is(err, context.Canceled) {
		t.Errorf("large records without memory: %v", err)
	}
	d.large.Release(int64(d.largest))
	if _, err := d.Validate(gone, large, rules, nil); err != nil {
		t.Errorf("large records with memory: %v", err)
	}
	if _, err := d.Validate(gone, zeros(t, 20<<20), rules, nil); !errors.Is(err, batch.ErrTooLarge) {
		t.Errorf("records that would take a sixth of the memory: %v", err)
	}
}

func TestRunTriesAgainOnlyIfTheHeadersUnderstate(t *testing.T) {
	d := New(limits.NewMemoryBudget(128 << 20))
	for name, c := range map[string]struct {
		needs, calls int
		want         error
	}{
		"as announced":         {needs: 1000, calls: 1},
		"more":                 {needs: d.largest, calls: 2},
		"more than the memory": {needs: d.largest + 1, calls: 2, want: ErrTooLarge},
	} {
		calls := 0
		err := d.Run(t.Context(), zeros(t, 1000), func(limit batch.Limit) bool {
			calls++
			return c.needs > int(limit)
		})
		if !errors.Is(err, c.want) || calls != c.calls {
			t.Errorf("%s: %v after %d calls", name, err, calls)
		}
	}
}
