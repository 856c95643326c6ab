package model

import (
	"slices"
	"strings"
	"time"
)

// Grace is how long running brokers may take to remove something that has expired.
const Grace = 30 * time.Second

const (
	// ownershipTime is how long a broker may wait after its start before it changes the remote store.
	ownershipTime = 2 * time.Minute
	// After a longer stop, brokers distrust the date until they have run for an hour, which no script does.
	maxStop = 24 * time.Hour
	// sweepDelay is how late a sweep of the offsets may be, with a restart.
	sweepDelay = 20 * time.Second
	// keepAdopted is the time that an adoption gives to a soft-deleted topic with remote records.
	keepAdopted = 7 * 24 * time.Hour
)

type clock struct {
	now        time.Time
	began      time.Time     // of the present step
	uptime     time.Duration // at least the time for which a controller has run
	started    time.Time     // since then, all brokers run
	distrusted bool          // see maxStop
}

// expiry is the state of something that goes by itself.
type expiry struct {
	optional bool      // it may be gone
	due      time.Time // since then, it should be gone
}

// expire never takes optional back, because only a check can tell that the thing is still there.
func (c *clock) expire(e *expiry, optional, due bool) {
	e.optional = e.optional || optional || due
	if !due {
		e.due = time.Time{}
	} else if e.due.IsZero() {
		e.due = c.now
	}
}

func (c *clock) overdue(e expiry) bool { return !e.due.IsZero() && c.since(e.due, c.started) > Grace }

// since is the time since the latest of some times.
func (c *clock) since(times ...time.Time) time.Duration {
	return c.now.Sub(slices.MaxFunc(times, time.Time.Compare))
}

// Begin notes the start of a step.
func (m *Model) Begin(now time.Time) {
	m.Tick(now)
	m.began = now
}

// Tick lets time pass while brokers run.
func (m *Model) Tick(now time.Time) {
	m.uptime += now.Sub(m.now)
	m.now = now
	m.age(m.Here)
	m.age(m.Source)
}

// Stopped lets time pass without brokers.
func (m *Model) Stopped(until time.Time) {
	m.distrusted = m.distrusted || until.Sub(m.now) > maxStop
	m.Here.postponeExpiry(until.Sub(m.now))
	m.now = until
	m.Restarted(until)
}

// postponeExpiry takes a time without brokers from the age of offsets. A short one counts as running time.
func (c *Cluster) postponeExpiry(stopped time.Duration) {
	stopped = max(stopped-min(30*time.Minute, c.OffsetsRetention*15/100), 0)
	for _, g := range c.Groups {
		g.left = g.left.Add(stopped)
	}
	c.eachPartition(func(_ *Topic, p *Partition) {
		for _, at := range p.positions {
			at.time = at.time.Add(stopped)
		}
	})
}

// Restarted notes that a broker has started, which lets countdowns begin again.
func (m *Model) Restarted(now time.Time) {
	if !now.After(m.started) {
		return
	}
	m.started = now
	m.Here.eachPartition(func(_ *Topic, p *Partition) {
		for _, r := range p.records {
			r.closed = false // a takeover may copy the last segments into one
		}
	})
}

func (m *Model) age(c *Cluster) {
	for _, t := range c.Deleted {
		d := t.deletion
		m.expire(&d.expiry, m.uptime-d.uptime >= d.keep, m.since(d.at, m.started) > max(d.keep, d.mayKeep))
	}
	for _, s := range c.Snapshots {
		// A snapshot whose date has passed during a stop stays for an hour.
		end := s.taken.Add(s.keep)
		m.expire(&s.expiry, m.since(end) >= 0, m.since(end) > time.Minute && end.After(m.started) && !m.distrusted)
	}
	for id, t := range c.Transactions {
		late := !m.now.Before(t.deadline)
		m.expire(&t.expiry, late, late && (!m.distrusted || m.since(m.started) > TransactionTimeout(id)))
	}
	c.eachPartition(func(t *Topic, p *Partition) {
		if t.deletion == nil {
			m.ageRecords(c, t, p)
		}
		for name, at := range p.positions {
			if t.deletion != nil { // it returns with about half of its retention, or more
				at.time = slices.MaxFunc([]time.Time{at.time, m.now.Add(-c.OffsetsRetention/2 - sweepDelay)}, time.Time.Compare)
			}
			if slices.ContainsFunc(c.Deleted, func(d *Topic) bool { return d.Name == t.Name && d.hasPosition(name) }) {
				at.renewed = m.now
			}
			g := c.Groups[name]
			kept := t.deletion != nil || g.Share || g.Topic == t.Name || at.copied && t.follows && (c.Mirror == nil || !c.Mirror.paused)
			old := !kept && m.since(at.time, g.left) >= c.OffsetsRetention
			early := !kept && at.copied && m.since(at.time) >= c.OffsetsRetention/2-discoveryTime
			idle := g.Protocol == "" && len(c.Transactions) == 0 && t.deletion == nil
			m.expire(&at.expiry, old || early || at.implied || !kept && g.Protocol != "" && m.since(at.time) >= c.OffsetsRetention,
				old && idle && !m.distrusted && m.since(m.started, at.renewed) > c.OffsetsRetention)
		}
	})
}

func (m *Model) ageRecords(c *Cluster, t *Topic, p *Partition) {
	policy, cleans := t.setting("cleanup.policy"), !t.is(cleanupPaused)
	deletes, compacts := cleans && !t.follows && strings.Contains(policy, "delete"), cleans && strings.Contains(policy, "compact")
	retention, open := t.duration("retention.ms"), p.stable() < p.end
	expired := func(at time.Time) bool { return deletes && retention >= 0 && m.since(at) >= retention }
	sized := deletes && t.setting("retention.bytes") != "-1"
	owner := m.since(m.started) > ownershipTime
	allDue := expired(p.newest) && !m.distrusted && !open && (!t.is(tiered) || owner)
	thorough := compacts && !m.distrusted && !open && t.setting("min.cleanable.dirty.ratio") == "0.0" && t.duration("min.compaction.lag.ms") == 0

	p.trimmed = p.trimmed || sized || !t.is(tiered) && p.localStart > p.start || deletes && retention >= 0 && (len(p.records) == 0 || expired(p.records[0].time))
	p.evicted = p.evicted || t.is(tiered) && (t.setting("local.retention.ms") != "-2" || t.setting("local.retention.bytes") != "-2")
	for i, r := range p.records {
		successor := slices.IndexFunc(p.records[i+1:], func(later *record) bool {
			return later.Key == r.Key && !later.aborted && (later.transaction == "" || c.Transactions[later.transaction] == nil)
		})
		aborted := r.aborted || c.Transactions[r.transaction] != nil && c.Transactions[r.transaction].optional
		untiered := !t.is(tiered) && r.Offset < p.localStart
		obsolete := successor >= 0 || aborted || r.Value == Tombstone && m.since(r.time) >= t.duration("delete.retention.ms")
		compacted := compacts && obsolete && m.since(r.time) >= t.duration("min.compaction.lag.ms")
		m.expire(&r.expiry, expired(r.time) || sized && r.Offset < p.end-1 || compacted || untiered,
			allDue || thorough && successor >= 0 && p.records[i+1+successor].closed || untiered && cleans && owner && t.is(deleteOnDisable))
	}
}

// Started is the last time of Restarted.
func (m *Model) Started() time.Time { return m.started }
