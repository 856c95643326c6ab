package coordinator

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// Offsets, transactional ids and markers age only while their slot has a leader. Otherwise a restored
// backup, or a cluster that was stopped for long, would lose them before any client could return.
//
// Each leader records now and then that it serves the slot. A leader that finds this record much older
// than that has found a downtime, which it adds to the record. A restart is shorter, and counts as uptime.

const (
	// uptimeProducer makes the record the marker of a producer that cannot exist. Earlier releases
	// refuse a new kind of key, but let such a marker expire.
	uptimeProducer = math.MinInt64
	// maxUptimeInterval is the time between two records, unless a retention is very short.
	maxUptimeInterval = 10 * time.Minute
	// downtimeIntervals is above the two intervals by which the record of a live leader can lag.
	downtimeIntervals = 3
	maxDowntimes      = 64
)

// uptime is the value of the record. Times are in ms since 1970.
type uptime struct {
	Version int `json:"version"`
	// Served is when the slot last had a leader, or 0 if that is unknown.
	Served    int64      `json:"time"`
	Downtimes []downtime `json:"downtimes,omitempty"` // oldest first
}

type downtime struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
}

func decodeUptime(value []byte) (u uptime, _ error) {
	if value == nil {
		return u, nil
	}
	if err := json.Unmarshal(value, &u); err != nil {
		return u, fmt.Errorf("uptime: %w", err)
	}
	return u, slot.CheckVersion(slot.KindMarker, u.Version)
}

// discount sets now back by the downtimes within the last retention of uptime. A timestamp is then
// that much older than the result only if the slot has been served for as long since.
func (u *uptime) discount(now time.Time, retention time.Duration) time.Time {
	at := now.UnixMilli()
	for _, d := range slices.Backward(u.Downtimes) {
		// After a long stop, the clock for expiry is still inside the downtime.
		if to := min(d.To, now.UnixMilli()); to > d.From && to > at-retention.Milliseconds() {
			at -= to - d.From
		}
	}
	return now.Add(time.Duration(at-now.UnixMilli()) * time.Millisecond)
}

// add keeps the list short by counting the uptime between the two oldest entries as downtime.
func (u *uptime) add(d downtime) {
	if u.Downtimes = append(u.Downtimes, d); len(u.Downtimes) > maxDowntimes {
		u.Downtimes[1].From = u.Downtimes[0].From
		u.Downtimes = u.Downtimes[1:]
	}
}

// dropFuture removes what a leader with a wrong clock has recorded, which would stop all expiry.
func (u *uptime) dropFuture(now int64) {
	u.Served = min(u.Served, now)
	u.Downtimes = slices.DeleteFunc(u.Downtimes, func(d downtime) bool { return d.From >= now })
	for i := range u.Downtimes {
		u.Downtimes[i].To = min(u.Downtimes[i].To, now)
	}
}

func (c *Coordinator) uptimeInterval() time.Duration {
	shortest := min(c.options.Offsets.Retention, c.transactions.Load().IDExpiry)
	return min(max(shortest/20, time.Second), maxUptimeInterval)
}

// findDowntime follows a replay. It stores a downtime before a commit can hide it. The caller holds
// the lock.
func (c *Coordinator) findDowntime(led *leadership) {
	now := c.options.Stamp().UnixMilli()
	led.uptime.dropFuture(now)
	led.uptime.Served = max(led.uptime.Served, led.lastWritten(now))
	if last := led.uptime.Served; last > 0 && now-last > downtimeIntervals*c.uptimeInterval().Milliseconds() {
		led.uptime.add(downtime{last, now})
		led.storeUptime(now)
	}
}

// lastWritten is the newest timestamp up to now. It dates a slot that an earlier release has led.
func (l *leadership) lastWritten(now int64) (last int64) {
	note := func(stamp int64) {
		if stamp <= now {
			last = max(last, stamp)
		}
	}
	for _, e := range l.groups {
		if stamp := e.offsets.LastCommit(); stamp <= now {
			note(stamp)
			continue
		}
		for _, at := range e.offsets.Partitions() {
			committed, _ := e.offsets.Get(at, uuid.Nil)
			note(committed.CommitTime)
		}
	}
	for _, t := range l.transactions {
		note(t.Updated)
	}
	for _, mark := range l.marks {
		note(mark.Time)
	}
	return last
}

// recordUptime writes to the slots whose record is due, and that have something to expire.
func (c *Coordinator) recordUptime() {
	now, interval := c.options.Stamp().UnixMilli(), c.uptimeInterval().Milliseconds()
	for _, led := range c.all() {
		if led.enter() != nil {
			continue
		}
		led.uptime.dropFuture(now)
		if now-led.uptime.Served >= interval && len(led.groups)+len(led.transactions)+len(led.marks) > 0 {
			led.storeUptime(now)
		}
		led.Unlock()
	}
}

// storeUptime does not wait for durability, and leaves a failure to the next interval: a lost record
// only makes a later downtime look longer. The caller holds the lock.
func (l *leadership) storeUptime(now int64) {
	next := uptime{Version: slot.Version, Served: now, Downtimes: l.uptime.Downtimes}
	value, _ := json.Marshal(next) // numbers always encode
	if _, err := l.slot.Append(slot.Record{Key: slot.MarkerKey(uptimeProducer), Value: value}); err == nil {
		l.uptime = next
	}
}
