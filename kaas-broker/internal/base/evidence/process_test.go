package evidence

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestShortageOfCPUExplainsOnlyShortPauses(t *testing.T) {
	const short, long = 300 * time.Millisecond, 3 * time.Second
	for name, c := range map[string]struct {
		sinceShortage, late, wantFreezes time.Duration
	}{
		"short pause in a shortage":    {time.Second, short, 0},
		"long pause in a shortage":     {time.Second, long, long},
		"short pause after a shortage": {time.Minute, short, short},
	} {
		synctest.Test(t, func(t *testing.T) {
			var cpu CPUShortage
			cpu.Track(func() time.Time { return time.Now().Add(-c.sinceShortage) })
			var p Pauses
			p.timerFired(time.Now().Add(-c.late), &cpu)
			if all, freezes := p.All.Read().Lost, p.Freezes.Read().Lost; all != c.late || freezes != c.wantFreezes {
				t.Errorf("%s: %v in all and %v in freezes, want %v and %v", name, all, freezes, c.late, c.wantFreezes)
			}
		})
	}
}
