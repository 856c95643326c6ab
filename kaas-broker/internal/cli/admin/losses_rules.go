package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

const (
	// shortRetention is the retention below which all records count as expiring, also the new ones.
	// Days, hours or seconds that are taken for milliseconds end up below it.
	shortRetention = time.Hour
	// implausibleBytes is the retention.bytes below which even an empty topic gets a warning.
	implausibleBytes = 1 << 10
)

// transition is a change of one topic.
type transition struct {
	topic         string
	before, after topicconfig.Effective
	partitions    int // the new total, or 0
}

// risks are the ways in which a transition can lose records.
type risks struct{ expires, shrinks, compacts, dropsTombstones, splits bool }

func (t transition) risks() risks {
	if t.after.CleanupPaused { // a pause only postpones the loss
		t.before.CleanupPaused = false
		t.after.CleanupPaused = false
	}
	before, after := t.before.Storage(), t.after.Storage() // these take a paused cleanup into account
	return risks{
		expires:         after.Delete && tightens(before.Delete, before.RetentionAge, after.RetentionAge),
		shrinks:         after.Delete && tightens(before.Delete, before.RetentionBytes, after.RetentionBytes),
		compacts:        after.Compact && (!before.Compact || after.MinCompactionLag < before.MinCompactionLag),
		dropsTombstones: after.Compact && before.Compact && after.DeleteRetention < before.DeleteRetention,
		splits:          t.after.Compact && t.partitions > 0,
	}
}

// warnOf returns the warnings by topic. It asks the cluster only about the transitions that can lose
// something, and about all of those at once.
func (c *Client) warnOf(ctx context.Context, transitions []transition) map[string][]string {
	var untiered []string
	risky := map[string]transition{}
	for _, t := range transitions {
		if t.before.Remote.Enabled && !t.after.Remote.Enabled {
			untiered = append(untiered, t.topic)
		}
		if t.risks() != (risks{}) {
			risky[t.topic] = t
		}
	}
	warnings := c.remoteDeletionWarnings(ctx, untiered)
	stocks := c.takeStocks(ctx, slices.Collect(maps.Keys(risky)))
	unexpired := c.measure(ctx, risky, stocks)
	for topic, t := range risky {
		for _, warning := range t.cleanupWarnings(stocks[topic], unexpired) {
			if t.after.CleanupPaused {
				warning = "once " + topicconfig.CleanupPaused + " is removed, " + warning
			}
			warnings[topic] = append(warnings[topic], warning)
		}
	}
	return warnings
}

// measure adds sizes to the stocks that shrink, and returns the first offsets that do not expire.
func (c *Client) measure(ctx context.Context, transitions map[string]transition, stocks map[string]stock) listedOffsets {
	var expiring, shrinking, tiered []*Topic
	for topic, t := range transitions {
		s, r := stocks[topic], t.risks()
		if s.isEmpty() {
			continue
		}
		if r.expires && s.err == nil && t.after.RetentionAge >= shortRetention {
			expiring = append(expiring, &s.Topic)
		}
		if r.shrinks {
			shrinking = append(shrinking, &s.Topic)
		}
		if r.shrinks && t.after.Remote.Enabled {
			tiered = append(tiered, &s.Topic)
		}
	}
	c.addSizes(ctx, shrinking)
	c.addTiers(ctx, tiered)
	now := time.Now()
	return c.offsetsOfAll(ctx, expiring, func(topic string) int64 { return timestampOf(now.Add(-transitions[topic].after.RetentionAge)) })
}

func (t transition) cleanupWarnings(s stock, unexpired listedOffsets) (warnings []string) {
	if s.isEmpty() {
		return t.missingUnit()
	}
	s.sparse = t.before.Compact
	r := t.risks()
	if r.expires {
		warnings = append(warnings, t.expiryWarning(s, unexpired))
	}
	if r.shrinks {
		warnings = append(warnings, s.sizeWarning(t.after.RetentionBytes))
	}
	if r.compacts {
		warnings = append(warnings, fmt.Sprintf("compaction will delete each record without a key, and all but the last of each key, among %s", s.all()))
	}
	if r.dropsTombstones {
		warnings = append(warnings, fmt.Sprintf("compaction will delete the tombstones of %s after %s, so a consumer that is further behind misses deletions",
			t.topic, AgeText(t.after.DeleteRetention)))
	}
	if r.splits && t.partitions > len(s.Partitions) {
		warnings = append(warnings, fmt.Sprintf("the keys of the compacted topic %s will be split: a key's new records and tombstones can go to "+
			"another partition, where they neither replace nor delete its old values", t.topic))
	}
	return slices.DeleteFunc(warnings, func(warning string) bool { return warning == "" })
}

// tightens reports whether a limit is new or lower. A negative limit is none.
func tightens[N ~int64](applied bool, before, after N) bool {
	return after >= 0 && (!applied || before < 0 || after < before)
}

// missingUnit warns of new limits that look as if they were meant in a larger unit.
func (t transition) missingUnit() (warnings []string) {
	if !t.after.Delete {
		return nil
	}
	age := t.after.RetentionAge
	if age > 0 && tightens(t.before.Delete, t.before.RetentionAge, age) {
		const format = "records of %s will expire %s, because retention.ms is %s; %s are written as %d%s"
		switch {
		case age < time.Second:
			warnings = append(warnings, fmt.Sprintf(format, t.topic, "at once", AgeText(age), "days", age.Milliseconds(), "d"))
		case age < shortRetention && age%time.Second != 0: // such as 3600 or 86400
			warnings = append(warnings, fmt.Sprintf(format, t.topic, "soon", AgeText(age), "seconds", age.Milliseconds(), "s"))
		}
	}
	size := t.after.RetentionBytes
	if size > 0 && size < implausibleBytes && tightens(t.before.Delete, t.before.RetentionBytes, size) {
		warnings = append(warnings, fmt.Sprintf("records of %s will be deleted at once, because retention.bytes is %s; gigabytes are written as %dGB",
			t.topic, display.Bytes(size), size))
	}
	return warnings
}

// expiryWarning is empty if the records only expire earlier than they would have, and none does now.
func (t transition) expiryWarning(s stock, unexpired listedOffsets) string {
	age := t.after.RetentionAge
	reason := "will expire, because retention.ms is " + AgeText(age)
	if age < shortRetention {
		return s.all() + " " + reason
	}
	older, err := s.countBefore(unexpired)
	wereKept := !t.before.Delete || t.before.RetentionAge < 0
	switch {
	case err != nil:
		return fmt.Sprintf("the older records of %s %s; they cannot be counted: %v", t.topic, reason, err)
	case older == s.records:
		return s.all() + " " + reason + ", and they are older"
	case wereKept && older == 0:
		return s.all() + " " + reason + "; none is that old yet"
	case wereKept:
		return fmt.Sprintf("%s %s; %d of them at once", s.all(), reason, older)
	case older > 0:
		return s.some(older) + " " + reason + ", and they are older"
	default:
		return ""
	}
}

// countBefore counts the offsets before each partition's first record at or after a time.
func (s stock) countBefore(atTime listedOffsets) (count int64, _ error) {
	if s.err != nil {
		return 0, s.err
	}
	for _, p := range s.Partitions {
		first, err := atTime.within(s.Name, p)
		if err != nil {
			return 0, err
		}
		count += first - p.StartOffset
	}
	return count, nil
}

var errNoSizes = errors.New("a broker does not report its size, which needs Describe on the cluster")

// sizeWarning assumes that the records of a partition have the same size. It is empty if all
// partitions are within the limit.
func (s stock) sizeWarning(limit int64) string {
	reason := "will be deleted, because retention.bytes is " + display.Bytes(limit)
	var records, bytes int64
	err := s.err
	for _, p := range s.Partitions {
		size := p.Bytes
		if p.Tiers != nil && p.Tiers.RemoteBytes >= 0 {
			size = p.Tiers.RemoteBytes + p.Tiers.CopyLagBytes
		}
		if size < 0 {
			err = cmp.Or(err, errNoSizes)
		} else if excess := size - limit; excess > 0 {
			bytes += excess
			records += int64(math.Ceil(float64(p.EndOffset-p.StartOffset) * float64(excess) / float64(size)))
		}
	}
	switch {
	case err != nil:
		return fmt.Sprintf("the oldest records of %s %s; they cannot be counted: %v", s.Name, reason, err)
	case records == 0:
		return ""
	default:
		return fmt.Sprintf("about %s of %s (%s) %s for each partition", Counted(records, "record"), s.Name, display.Bytes(bytes), reason)
	}
}
