package coordinator_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/clock"
)

// Each case alternates between running and being stopped. Everything expires after ten hours.
func TestOnlyUptimeCountsTowardsExpiry(t *testing.T) {
	const hour, month = time.Hour, 30 * 24 * time.Hour
	for name, c := range map[string]struct {
		runs     int
		run, off time.Duration
		doubted  bool // the clock resumes at the stop, as that of a volume does
		left     time.Duration
	}{
		"an old backup":            {runs: 1, run: time.Minute, off: month, left: 10 * hour},
		"idle before the stop":     {runs: 1, run: 6 * hour, off: month, left: 4 * hour},
		"just under the retention": {runs: 1, run: time.Minute, off: 9*hour + 55*time.Minute, left: 10 * hour},
		"a doubted clock":          {runs: 1, run: time.Minute, off: month, doubted: true, left: 10 * hour},
		"off each night":           {runs: 3, run: 2 * hour, off: 22 * hour, left: 4 * hour},
		"short starts":             {runs: 40, run: time.Second, off: month, left: 10 * hour},
		"ordinary restarts":        {runs: 24, run: 14 * time.Minute, off: time.Minute, left: 4 * hour},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				filesystem, ids := prepared(t), []string{"standalone", "left", "tx"}
				options, _ := transactional()
				options.Offsets.Retention, options.Transactions.IDExpiry, options.Transactions.IDReapInterval = 10*hour, 10*hour, 10*time.Minute
				p := start(t, filesystem, options, ids...)
				p.register("tx")
				must.Succeed(t, p.commit("standalone", commitOf("t", 0, 5)))
				member := p.lone("left", "")
				must.Succeed(t, p.commitAs("left", member, commitOf("t", 0, 5)))
				_, err := p.Leave(t.Context(), "left", []group.LeaveRequest{{MemberID: member.MemberID}})
				must.Succeed(t, err)
				for range c.runs {
					time.Sleep(c.run)
					p.stop()
					stopped := time.Now()
					time.Sleep(c.off)
					if c.doubted {
						options.Clock = clock.Resume(stopped, time.Now)
					}
					p = start(t, filesystem, options, ids...)
				}
				kept := func() [3]bool {
					return [3]bool{
						p.fetch("standalone", at("t", 0)).Offset == 5, p.fetch("left", at("t", 0)).Offset == 5,
						len(p.list(coordinator.TransactionFilter{}).Transactions) == 1,
					}
				}
				time.Sleep(c.left - 30*time.Minute)
				if got := kept(); got != [3]bool{true, true, true} {
					t.Errorf("before their time, %v are kept: %v", ids, got)
				}
				time.Sleep(90 * time.Minute)
				if got := kept(); got != [3]bool{} {
					t.Errorf("after their time, %v are kept: %v", ids, got)
				}
			})
		})
	}
}

func TestClockThatWasAheadAtAStartDoesNotStopExpiry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		filesystem, options := prepared(t), coordinator.Options{Offsets: coordinator.OffsetConfig{Retention: time.Hour}}
		p := start(t, filesystem, options, "g")
		must.Succeed(t, p.commit("g", commitOf("t", 0, 5)))
		p.stop()
		wrong := options
		wrong.Stamp = func() time.Time { return time.Now().AddDate(10, 0, 0) }
		start(t, filesystem, wrong, "g").stop()
		p = start(t, filesystem, options, "g")
		time.Sleep(90 * time.Minute)
		if offset := p.fetch("g", at("t", 0)).Offset; offset != -1 {
			t.Errorf("offset %d", offset)
		}
	})
}
