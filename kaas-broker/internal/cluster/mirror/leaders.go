package mirror

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/progress"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// leaderTimeout bounds a call to the other brokers, one of which may be frozen.
	leaderTimeout = 3 * time.Second
	// trendWindow is the period over which rates are measured.
	trendWindow = 15 * time.Second
	// missedNotice is how long missed records count as recent.
	missedNotice = time.Hour
)

// report is the last answer of a partition's leader.
type report struct {
	progress.Partition

	at time.Time
	// goal is the first high watermark of the source that was reported, or -1. The initial copy ends
	// there.
	goal int64
	// missedAt is when Missed last grew.
	missedAt time.Time
}

// followLeaders measures the progress until ctx ends.
func (m *mirror) followLeaders(ctx context.Context) {
	for {
		m.measure(ctx)
		if retry.Sleep(ctx, pollInterval) != nil {
			return
		}
	}
}

func (m *mirror) askLeaders(ctx context.Context, name string, rows []*assignment.Topic) map[assignment.Key]progress.Partition {
	var keys []assignment.Key
	for key := range partitionsOf(rows...) {
		keys = append(keys, key)
	}
	if len(keys) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	return m.Brokers.Progress(ctx, name, keys)
}

// measure returns what the leaders answer now. The status keeps the last answers of the others, so
// that their lag goes on growing.
func (m *mirror) measure(ctx context.Context) map[assignment.Key]progress.Partition {
	asked := time.Now()
	led := m.askLeaders(ctx, m.name, m.rows())
	m.observe(func(o *observations) {
		rows, reports, trends := m.rows(), make(map[assignment.Key]report, len(led)), map[uuid.UUID]trend{}
		for key := range partitionsOf(rows...) {
			last, known := o.reports[key]
			if p, answered := led[key]; answered && !asked.Before(last.at) {
				if !known || last.goal < 0 {
					last.goal = p.SourceHighWatermark
				}
				if p.Behind < 0 && known { // a new leader does not know it yet
					p.Behind = max(last.Behind, 0) + asked.Sub(last.at)
				}
				if p.MissedAtMillis > 0 {
					last.missedAt = time.UnixMilli(p.MissedAtMillis)
				}
				reports[key] = report{p, asked, last.goal, last.missedAt}
			} else if known {
				reports[key] = last
			}
		}
		o.reports = reports
		for _, row := range rows {
			if sum := o.sum(row); sum.complete {
				trends[row.ID] = o.trends[row.ID].with(sample{time.Now(), sum.end, sum.lag})
			}
		}
		o.trends = trends
	})
	return led
}

// totals sum up the reports about a topic.
type totals struct {
	// complete is set if both ends of each partition are known.
	complete bool
	// outdated is set if the end of a partition on the source is not being observed.
	outdated              bool
	end, stored, lag      int64
	leftBehind, missed    int64
	missedRecently        bool
	behind                time.Duration
	following, catchingUp bool
	failure, waiting      string // of the first partition that has one
}

func (o *observations) sum(row *assignment.Topic) totals {
	t := totals{complete: true}
	for i, key := range o.listing.sourcePartitionsOf(row) {
		listed, found := o.watermarks[key]
		r, known := o.reports[key]
		answers := known && time.Since(r.at) <= 2*leaderTimeout
		if key.Partition < o.listing.topics[row.Name].partitions && (!found || o.unread[key]) && !(answers && r.Verified) {
			t.outdated = true
		}
		if i >= len(row.Partitions) {
			t.complete, t.lag, t.leftBehind = t.complete && found, t.lag+listed, t.leftBehind+listed
			continue
		}
		if !answers {
			t.waiting = cmp.Or(t.waiting, noLeader(key.Partition))
		}
		t.complete = t.complete && known && (found || r.SourceHighWatermark >= 0 || !r.Following)
		if known {
			t.add(key.Partition, r, listed)
		}
	}
	return t
}

// add counts a partition. listed is its high watermark on the source as the controller has read it,
// which a leader that has stopped fetching does not learn.
func (t *totals) add(partition int32, r report, listed int64) {
	t.end, t.stored = t.end+r.HighWatermark, t.stored+r.HighWatermark-r.LogStart
	t.lag += max(max(r.SourceHighWatermark, listed)-r.HighWatermark, 0)
	t.missed, t.missedRecently = t.missed+r.Missed, t.missedRecently || time.Since(r.missedAt) < missedNotice
	if !r.Following {
		t.leftBehind += max(listed-r.PromotedOffset, 0)
		return
	}
	t.following, t.catchingUp = true, t.catchingUp || r.goal < 0 || r.HighWatermark < r.goal
	t.behind = max(t.behind, r.age())
	if r.Failure != "" && t.failure == "" {
		t.failure = fmt.Sprintf("partition %d %s", partition, r.Failure)
	}
	if r.Waiting != "" && t.waiting == "" {
		t.waiting = fmt.Sprintf("partition %d: %s", partition, r.Waiting)
	}
}

// age is the lag in time. The usual delay until the next report does not count.
func (r report) age() time.Duration {
	return max(r.Behind, 0) + max(time.Since(r.at)-2*pollInterval, 0)
}

func noLeader(partition int32) string {
	return fmt.Sprintf("partition %d has no leader here yet; if this persists, see kaas status", partition)
}

// trend has the recent samples of a topic, oldest first.
type trend []sample

type sample struct {
	at       time.Time
	end, lag int64
}

func (t trend) with(s sample) trend {
	return append(slices.DeleteFunc(t, func(old sample) bool { return s.at.Sub(old.at) > trendWindow }), s)
}

// rates returns by how many records a second the log grows, and the lag shrinks.
func (t trend) rates() (copied, gained float64, known bool) {
	if len(t) == 0 {
		return 0, 0, false
	}
	first, last := t[0], t[len(t)-1]
	elapsed := last.at.Sub(first.at)
	if elapsed < pollInterval {
		return 0, 0, false
	}
	return float64(last.end-first.end) / elapsed.Seconds(), float64(first.lag-last.lag) / elapsed.Seconds(), true
}
