package api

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
	d, rules := newDecompression(limits.NewMemoryBudget(128<<20)), batch.DefaultRules()
	large := zeros(t, int(d.usual.each)+1)
	if err := d.large.acquire(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := d.validate(t.Context(), zeros(t, 1000), rules, nil); err != nil {
		t.Errorf("usual records: %v", err)
	}
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := d.validate(gone, large, rules, nil); !errors.Is(err, context.Canceled) {
		t.Errorf("large records without memory: %v", err)
	}
	d.large.release()
	if _, err := d.validate(gone, large, rules, nil); err != nil {
		t.Errorf("large records with memory: %v", err)
	}
	if _, err := d.validate(gone, zeros(t, 20<<20), rules, nil); !errors.Is(err, batch.ErrTooLarge) {
		t.Errorf("records that would take a sixth of the memory: %v", err)
	}
}
