package pace_test

import (
	"slices"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
)

const ms = time.Millisecond

func TestOverlap(t *testing.T) {
	type checks struct {
		count int
		took  time.Duration
	}
	for name, c := range map[string]struct {
		history []checks
		want    bool
	}{
		"nothing measured":          {},
		"a local disk":              {history: []checks{{100, 2 * time.Microsecond}}},
		"a local disk, busy CPU":    {history: []checks{{100, 2 * time.Microsecond}, {100, ms / 2}}},
		"a file server":             {history: []checks{{1, ms}}, want: true},
		"one fast check at first":   {history: []checks{{1, 0}, {100, ms}}, want: true},
		"one stall":                 {history: []checks{{100, ms}, {1, time.Minute}}, want: true},
		"at a budget":               {history: []checks{{100, ms}, {12, 10 * ms}}},
		"at a budget for long":      {history: []checks{{100, ms}, {1_000_000, 4 * ms}}},
		"after a budget":            {history: []checks{{100, ms}, {100, 100 * ms}, {20, ms}}, want: true},
		"a busy machine":            {history: []checks{{100, ms}, {100, 2 * ms}}, want: true},
		"a start at a budget":       {history: slices.Repeat([]checks{{2, ms}, {8, 4 * ms}}, 20)},
		"a slow start, then budget": {history: []checks{{1, 100 * ms}, {200, ms}, {12, 10 * ms}}},
	} {
		var o pace.Overlap
		for _, h := range c.history {
			for range h.count {
				o.Checked(h.took)
			}
		}
		if o.Allowed() != c.want {
			t.Errorf("%s: allowed is %t, want %t", name, o.Allowed(), c.want)
		}
	}
}

func TestBurst(t *testing.T) {
	always, slow := func(int) bool { return true }, [2]time.Duration{16 * ms, 16 * ms}
	for name, c := range map[string]struct {
		syncs       [2]time.Duration
		varies      int // by how much the number of batches does
		bytes       int64
		arrives     func(wait int) bool
		least, most int // of 1,000 commits wait
	}{
		"a client that waits for responses": {syncs: slow, arrives: always, least: 999, most: 999},
		"one that is late now and then":     {syncs: slow, arrives: func(wait int) bool { return wait%4 > 0 }, least: 999, most: 999},
		"one that is late at its start":     {syncs: slow, arrives: func(wait int) bool { return wait > 8 }, least: 800, most: 900},
		"steady traffic that does not wait": {syncs: slow, arrives: func(int) bool { return false }, least: 15, most: 25},
		"varying traffic":                   {syncs: slow, arrives: always, varies: 1},
		"fast syncs":                        {syncs: [2]time.Duration{4 * ms, 4 * ms}, arrives: always},
		"fast syncs with stalls":            {syncs: [2]time.Duration{ms, time.Second}, arrives: always},
		"bulk data":                         {syncs: slow, arrives: always, bytes: 5 << 20},
	} {
		var b pace.Burst
		waits := 0
		for i := range 1000 {
			b.Synced(c.syncs[i%2], 5+i%2*c.varies, c.bytes)
			if batches, _ := b.Expected(); batches > 0 {
				waits++
				b.Waited(c.arrives(waits))
			}
		}
		if waits < c.least || waits > c.most {
			t.Errorf("%s: %d commits wait, want %d to %d", name, waits, c.least, c.most)
		}
	}
}
