package coordinator

import (
	"cmp"
	"fmt"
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
		retention := c.options.Offsets.Retention
		if c.options.ClusterRetention != nil {
			retention = max(retention, c.options.ClusterRetention())
		}
		err := led.sweep(now, retention, softDeleted)
		if err != nil && !isGone(err) {
			c.log.Warn().Err(err).Msg("expired offsets could not be removed")
		}
	}
}

// confirmationTime is for how long offsets must look unused before their age counts against them. An
// idle partition's offset can be far older than the retention, so one look at a bad moment would
// remove it from a running application.
func confirmationTime(retention time.Duration) time.Duration { return min(retention/10, time.Hour) }

// sweep removes what is over. It does not wait for durability: an offset that comes back by a crash
// expires again.
func (l *leadership) sweep(now time.Time, retention time.Duration, softDeleted map[uuid.UUID]bool) error {
	if l.enter() != nil {
		return nil // its new leader checks it
	}
	now = l.uptime.discount(now, retention)
	l.Unlock()
	// A replay lacks the members of an unfinished rebalance, and those that a repair has dropped.
	membersAreBack := time.Since(l.began) >= confirmationTime(retention)
	for id, e := range l.lockedGroups() {
		if l.shareGroup(id) != nil {
			continue // never expires, as in Kafka
		}
		if len(softDeleted) > 0 {
			if err := l.renewOffsets(id, e, now.Add(-retention/2), softDeleted); err != nil {
				return err
			}
		}
		use := e.confirmedUse(confirmationTime(retention))
		use.Keeps = use.Keeps || !membersAreBack
		if err := l.expire(id, e, e.offsets.Expired(now, retention, use), use); err != nil {
			return err
		}
	}
	l.Lock()
	defer l.Unlock()
	l.groups = shrunk(l.groups)
	return nil
}

// confirmedUse is the use for one sweep. A topic counts as subscribed until the sweeps have found
// no subscriber for some time: its only consumer may be restarting, or a pattern may miss it while
// metadata or ACLs are behind.
func (e *entry) confirmedUse(confirmation time.Duration) offset.Use {
	use := e.use()
	before := e.unsubscribed
	e.unsubscribed = nil
	subscribed := use.Subscribed
	if subscribed == nil {
		return use
	}
	now := time.Now()
	use.Subscribed = func(topic string) bool {
		if subscribed(topic) {
			return true
		}
		if e.unsubscribed == nil {
			e.unsubscribed = map[string]time.Time{}
		}
		e.unsubscribed[topic] = cmp.Or(before[topic], now)
		return now.Sub(e.unsubscribed[topic]) < confirmation
	}
	return use
}

// expire removes offsets, and the group if nothing is left of it. The caller holds the lock.
func (l *leadership) expire(id string, e *entry, expired []offset.Partition, use offset.Use) error {
	if len(expired) == 0 && !e.offsets.IsEmpty() {
		return nil
	}
	positions, rules := describeExpiry(e.offsets, expired, use)
	whole := e.isVacant() && e.offsets.AreWithin(expired)
	var err error
	if whole {
		err = l.removeAll(id, e)
	} else {
		err = l.removeOffsets(id, e, offset.Targets(expired, uuid.Nil))
	}
	if err == nil && len(expired) > 0 {
		l.log.Info().Str("group", id).Int("offsets", len(expired)).Strs("positions", positions).Strs("rules", rules).
			Bool("group_removed", whole).Msg("offsets have expired")
	}
	return err
}

// maxLoggedPositions keeps the line of a large group readable.
const maxLoggedPositions = 100

// describeExpiry returns the first offsets as TOPIC-PARTITION@OFFSET, and the rules by which all expire.
func describeExpiry(offsets *offset.Offsets, expired []offset.Partition, use offset.Use) (positions, rules []string) {
	for _, at := range expired {
		c, _ := offsets.Get(at, uuid.Nil)
		if len(positions) < maxLoggedPositions {
			positions = append(positions, fmt.Sprintf("%s-%d@%d", at.Topic, at.Partition, c.Offset))
		}
		if rule := expiryRule(c, use); !slices.Contains(rules, rule) {
			rules = append(rules, rule)
		}
	}
	return positions, rules
}

func expiryRule(c offset.Committed, use offset.Use) string {
	switch {
	case c.ExpireTime != offset.Never:
		return "the retention time of the OffsetCommit request"
	case use.Subscribed != nil:
		return "no member subscribes to the topic, and no commit for offsets.retention.minutes"
	case !use.EmptySince.IsZero() && use.EmptySince.UnixMilli() >= c.CommitTime:
		return "no member for offsets.retention.minutes"
	}
	return "no commit for offsets.retention.minutes"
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
