package manifest_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
)

// The log start is the number of minutes since the beginning, whenever it moves.
func TestDelayedStartIsNeverEarlyAndLittleLate(t *testing.T) {
	random, beginning := rand.New(rand.NewPCG(1, 2)), time.Unix(1e9, 0)
	v, minute := manifest.TierView{InUse: true}, int64(0)
	for _, delay := range []int64{60, 3000, 300, 9000} {
		for steady := minute + 2*max(delay, 3000); minute < steady+delay; {
			minute += 1 + random.Int64N(3)
			now := beginning.Add(time.Duration(minute) * time.Minute)
			v.LogStart = minute
			v.RecordLogStart(time.Duration(delay)*time.Minute, now, now)
			got, exact := v.DelayedStart(time.Duration(delay)*time.Minute, now), max(minute-delay, 0)
			if got > exact || minute > steady && got < exact-delay/30-4 || len(v.LogStarts) > 32 {
				t.Fatalf("minute %d, delay %d: start %d, want %d, with %d entries", minute, delay, got, exact, len(v.LogStarts))
			}
		}
	}
}

func TestClockThatIsBehindDoesNotShortenTheDelay(t *testing.T) {
	now, v := time.Unix(1e9, 0), manifest.TierView{InUse: true, LogStart: 5}
	v.RecordLogStart(time.Hour, time.Unix(0, 0), now)
	v.LogStart = 9
	v.RecordLogStart(time.Hour, time.Unix(0, 0), time.Unix(0, 0))
	if got := v.DelayedStart(time.Hour, now.Add(59*time.Minute)); got != 0 {
		t.Errorf("the delayed start is %d", got)
	}
}
