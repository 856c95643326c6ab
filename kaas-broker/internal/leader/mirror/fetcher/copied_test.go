package fetcher_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

func TestCopiedBytesGoWithTheirMirror(t *testing.T) {
	run(t, func(b *bench) {
		if m := b.mirrored(); b.fetcher.CopiedBytes()[m.name] == 0 {
			b.Error("no bytes were counted")
		}
		b.fetcher.ApplyPolicy(policy.New())
		if left := b.fetcher.CopiedBytes(); len(left) > 0 {
			b.Errorf("a deleted mirror leaves %v", left)
		}
	})
}
