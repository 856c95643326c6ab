package coordinator

import (
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// sweep looks for expired offsets and abandoned groups.
func (c *Coordinator) sweep() {
	c.recordUptime() // a process that lives long enough to expire offsets also ages them
	now := c.options.Clock.Now()
	for _, led := range c.all() {
		var softDeleted map[uuid.UUID]bool
		if c.options.SoftDeleted != nil {
			softDeleted = c.options.SoftDeleted()
		}
		expired, err := led.sweep(now, c.options.Offsets.Retention, softDeleted)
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
func (l *leadership) sweep(now time.Time, retention time.Duration, softDeleted map[uuid.UUID]bool) (int, error) {
	if l.enter() != nil {
		return 0, nil // its new leader checks it
	}
	removed, now := 0, l.uptime.discount(now, retention)
	l.Unlock()
	for id, e := range l.lockedGroups() {
		if l.shareGroup(id) != nil {
			continue // never expires, as in Kafka
		}
		if len(softDeleted) > 0 {
			if err := l.renewOffsets(id, e, now.Add(-retention/2), softDeleted); err != nil {
				return removed, err
			}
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

// renewOffsets stores the current time with the keys that have an old offset of a soft-deleted
// topic. Only skipping them would let them expire as soon as it returns, before its consumers do.
func (l *leadership) renewOffsets(id string, e *entry, old time.Time, softDeleted map[uuid.UUID]bool) error {
	isKept := func(c offset.Committed) bool { return softDeleted[c.TopicID] }
	isAging := func(c offset.Committed) bool { return c.CommitTime <= old.UnixMilli() || c.ExpireTime != offset.Never }
	var records []slot.Record
	for _, at := range e.offsets.Partitions() {
		if versions := e.offsets.Versions(at); slices.ContainsFunc(versions, isKept) && slices.ContainsFunc(versions, isAging) {
			for _, c := range versions { // they expire together
				c.CommitTime, c.ExpireTime = max(c.CommitTime, l.wall().UnixMilli()), offset.Never
				e.offsets.Replace(at, c) // if the append fails, the slot's next leader renews it again
			}
			records = append(records, e.offsets.Record(id, at))
		}
	}
	for piece := range slot.Pieces(records) {
		if _, err := l.appendOffsets(piece); err != nil {
			return appendError(err)
		}
	}
	return nil
}
