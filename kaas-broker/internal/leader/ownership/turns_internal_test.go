package ownership

import (
	"context"
	"slices"
	"testing"
)

func TestTurnsPutSlotsLastAndOmitExpiredHandovers(t *testing.T) {
	const half, slot = handoverBudget / 2, 0
	m := &Manager{handovers: handoverQueue{running: true}}
	for _, size := range []int64{slot, half, half, slot, half} {
		m.handovers.waiting = append(m.handovers.waiting, &queuedHandover{size: size, begin: make(chan struct{})})
	}
	expired, cancel := context.WithCancel(t.Context())
	cancel()
	m.queueHandover(expired, &queuedHandover{size: handoverBudget})
	for i, want := range [][]int64{{half, half}, {half}, {slot, slot}, nil} {
		var got []int64
		for _, h := range m.handovers.beginTurn() {
			got = append(got, h.size)
		}
		if !slices.Equal(got, want) {
			t.Errorf("turn %d has the sizes %v, want %v", i, got, want)
		}
	}
}
