package cluster

import (
	"testing"
	"testing/synctest"
	"time"
)

// A broker takes a partition over each millisecond, and always has something to report.
func TestReportsOfManyTakeoversAreFew(t *testing.T) {
	for takeovers, most := range map[int]int{100: 30, 1_000: 40, 10_000: 60} {
		synctest.Test(t, func(t *testing.T) {
			end := time.Now().Add(time.Duration(takeovers) * time.Millisecond)
			waiting := func() int { return int(time.Until(end) / time.Millisecond) }
			var pacer reportPacer
			reports := 0
			for ; waiting() > 0; reports++ {
				began := time.Now()
				pacer.reported(waiting())
				pacer.wait(func() bool { return waiting() > 0 })
				if gap := time.Since(began); gap > maxReportGap {
					t.Fatalf("%v without a report", gap)
				}
			}
			if reports > most {
				t.Errorf("%d reports for %d takeovers", reports, takeovers)
			}
		})
	}
}

func TestLastTakeoverIsReportedAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var pacer reportPacer
		end := time.Now().Add(12 * time.Millisecond)
		pacer.reported(10_000)
		pacer.wait(func() bool { return time.Now().Before(end) })
		if late := time.Since(end); late < 0 || late > reportGapStep {
			t.Errorf("reported %v after the last takeover", late)
		}
	})
}
