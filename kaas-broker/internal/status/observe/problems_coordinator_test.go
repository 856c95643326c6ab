package observe

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-coordinator"
)

func TestMemoryForAFailover(t *testing.T) {
	for name, c := range map[string]struct {
		slots, survivors int
		state, heap      int64
		low              bool
	}{
		"two brokers":                       {8, 1, 300, 350, true},
		"the same on each of three":         {5, 2, 300, 350, false},
		"more on each of three":             {5, 2, 360, 410, true},
		"a single broker":                   {16, 0, 500, 550, false},
		"a single broker near its limit":    {16, 0, 560, 610, true},
		"it has all partitions already":     {16, 1, 500, 550, false},
		"more brokers than partitions":      {1, 19, 300, 350, true},
		"a large heap with another cause":   {8, 1, 10, 800, false},
		"no collection since it has loaded": {8, 1, 310, 20, true},
	} {
		m := failoverMemory{Usage: coordinator.Usage{Slots: c.slots, MemoryBytes: c.state}, allSlots: 16, survivors: c.survivors, heap: c.heap, limit: 900}
		if m.isLow() != c.low {
			t.Errorf("%s: low is not %t", name, c.low)
		}
	}
}
