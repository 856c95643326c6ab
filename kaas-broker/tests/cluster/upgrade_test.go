package cluster

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// TestRollingUpgradeAndRollback replaces the brokers of the last release with this build, one by one,
// and then goes back. Every client makes progress after each step. The rollback has the same order as
// the upgrade, so each version serves as controller of brokers of the other. The second upgrade shows
// that what the release wrote meanwhile is not taken for damage.
func TestRollingUpgradeAndRollback(t *testing.T) {
	testtier.NightlyWithRace(t)
	harness.NeedKaas(t)
	released := harness.LastRelease(t).Binary(t)
	current := harness.Binary(t)
	c := harness.StartCluster(t, 3, harness.Options{Binary: released, Overrides: map[string]string{
		"group.initial.rebalance.delay.ms": "0", "log.segment.bytes": "1000000",
	}})
	l := &faultRun{t: t, cluster: c, settle: func() { c.Settle(t) }, onlyAcksAll: true}
	l.schedule = []fault{
		{name: "rolling upgrade", planned: true, happen: func() { c.RollTo(t, current, l.goOn) }},
		{name: "rolling rollback", planned: true, happen: func() { c.RollTo(t, released, l.goOn) }},
		{name: "second rolling upgrade", planned: true, happen: func() { c.RollTo(t, current, l.goOn) }},
	}
	l.play(0)
}
