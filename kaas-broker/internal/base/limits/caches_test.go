package limits_test

import (
	"math"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/limits"
)

func TestCachesFitTheMemory(t *testing.T) {
	const mib = 1 << 20
	caches := func(tail, remote int64) limits.Caches { return limits.Caches{Tail: tail * mib, Remote: remote * mib} }
	for name, test := range map[string]struct {
		memory           int64
		configured, want limits.Caches
	}{
		"defaults":           {512 * mib, caches(32, 128), caches(32, 128)},
		"remote alone":       {512 * mib, caches(0, 2048), caches(0, 512)},
		"tail alone":         {512 * mib, caches(2048, 0), caches(512, 0)},
		"too large together": {512 * mib, caches(160, 480), caches(128, 384)},
		"journal buffer":     {512 * mib, limits.Caches{Tail: 256 * mib, JournalBuffer: 768 * mib}, limits.Caches{Tail: 128 * mib, JournalBuffer: 384 * mib}},
		"one is huge":        {512 * mib, limits.Caches{Tail: math.MaxInt64, Remote: mib}, limits.Caches{Tail: 512*mib - 1, Remote: mib}},
		"the sum overflows":  {512 * mib, limits.Caches{Tail: math.MaxInt64, Remote: math.MaxInt64}, caches(256, 256)},
	} {
		if got := test.configured.Within(test.memory); got != test.want {
			t.Errorf("%s: %+v, want %+v", name, got, test.want)
		}
	}
}
