package topicconfig

import "time"

// minOutage covers the interval of a broker's probe, a failover, and the wait for a crashed broker's lock.
const minOutage = 30 * time.Second

// NeedsPauseAfter reports whether a topic's cleanup must be paused after an outage, in which its records
// have aged while its consumers could not work. Retention would otherwise delete a tenth or more of
// them at once.
func (e Effective) NeedsPauseAfter(outage time.Duration) bool {
	expires := e.Delete && !e.CleanupPaused && e.RetentionAge >= 0
	return expires && outage >= max(minOutage, e.RetentionAge/10)
}
