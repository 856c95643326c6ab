package protection

import (
	"strconv"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/saturate"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// Period is a static broker key that says for how long something is kept. Whichever broker has the
// role applies it for the whole cluster, so that broker takes the longest value in CleanupDefaults.
type Period string

// The periods.
const (
	OffsetRetention   Period = "offsets.retention.minutes"
	SoftDeletion      Period = "kaas.topic.soft.delete.ms"
	RemoteDeleteDelay Period = "kaas.remote.delete.delay.ms"
)

// Periods lists all of them.
func Periods() []Period { return []Period{OffsetRetention, SoftDeletion, RemoteDeleteDelay} }

// Values returns a broker's own value, and the longest one that a registered broker may have. Both are in
// the key's unit.
func (p Period) Values(c *config.Config, current *policy.Policy) (own, longest int64) {
	value, _ := c.Values.Lookup(string(p))
	own, longest = value.Int64(), value.Int64()
	if c.Mode != config.ModeCluster {
		return own, longest // a single broker does not keep the record current
	}
	for _, text := range CleanupDefaults(current.CleanupDefaults).valuesOf(string(p)) {
		other, _ := strconv.ParseInt(text, 10, 64) // a broker has accepted the value
		longest = max(longest, other)
	}
	return own, longest
}

// Longest returns the period that applies.
func (p Period) Longest(c *config.Config, current *policy.Policy) time.Duration {
	_, longest := p.Values(c, current)
	if p == OffsetRetention {
		return saturate.Duration(longest, time.Minute)
	}
	return saturate.Duration(longest, time.Millisecond)
}
