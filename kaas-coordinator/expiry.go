package coordinator

import (
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
)

// sweep looks for expired offsets and abandoned groups.
func (c *Coordinator) sweep() {
	c.recordUptime() // a process that lives long enough to expire offsets also ages them
	now := c.options.Clock.Now()
	for _, led := range c.all() {
		expired, err := led.sweep(now, c.options.Offsets.Retention)
		if err != nil && !isGone(err) {
			c.log.Warn().Err(err).Msg("expired offsets could not be removed")
		}
		if expired > 0 {
			c.log.Info().Int("offsets", expired).Msg("removed expired offsets")
		}
	}
}

// sweep removes what is over. It does not wait for durability: an offset that comes back by a crash
// expires again.
func (l *leadership) sweep(now time.Time, retention time.Duration) (int, error) {
	if l.enter() != nil {
		return 0, nil // its new leader checks it
	}
	removed, now := 0, l.uptime.discount(now, retention)
	l.Unlock()
	for id, e := range l.lockedGroups() {
		if l.shareGroup(id) != nil {
			continue // never expires, as in Kafka
		}
		expired := e.offsets.Expired(now, retention, e.use())
		var err error
		switch {
		case len(expired) == 0 && !e.offsets.IsEmpty():
		case e.isVacant() && e.offsets.AreWithin(expired):
			err = l.removeAll(id, e)
		default:
			err = l.removeOffsets(id, e, offset.Targets(expired, uuid.Nil))
		}
		if err != nil {
			return removed, err
		}
		removed += len(expired)
	}
	l.Lock()
	defer l.Unlock()
	l.groups = shrunk(l.groups)
	return removed, nil
}
