package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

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

// warnOf asks the cluster only if the transition can lose something.
func (c *Client) warnOf(ctx context.Context, t transition) (warnings []string) {
	if t.before.Remote.Enabled && !t.after.Remote.Enabled {
		warnings = append(warnings, c.remoteDeletionWarning(ctx, t.topic))
	}
	if !t.after.CleanupPaused {
		return append(warnings, c.warnOfCleanup(ctx, t)...)
	}
	// A pause only postpones the loss.
	t.before.CleanupPaused = false
	t.after.CleanupPaused = false
	for _, warning := range c.warnOfCleanup(ctx, t) {
		warnings = append(warnings, "once "+topicconfig.CleanupPaused+" is removed, "+warning)
	}
	return warnings
}

func (c *Client) warnOfCleanup(ctx context.Context, t transition) (warnings []string) {
	before, after := t.before.Storage(), t.after.Storage() // these take a paused cleanup into account
	expires := after.Delete && tightens(before.Delete, before.RetentionAge, after.RetentionAge)
	shrinks := after.Delete && tightens(before.Delete, before.RetentionBytes, after.RetentionBytes)
	compacts := after.Compact && (!before.Compact || after.MinCompactionLag < before.MinCompactionLag)
	dropsTombstones := after.Compact && before.Compact && after.DeleteRetention < before.DeleteRetention
	splits := t.after.Compact && t.partitions > 0
	if !expires && !shrinks && !compacts && !dropsTombstones && !splits {
		return nil
	}
	s := c.takeStock(ctx, t.topic)
	s.sparse, s.tiered = t.before.Compact, t.after.Remote.Enabled
	if s.isEmpty() {
		return t.missingUnit()
	}
	if expires {
		warnings = append(warnings, c.expiryWarning(ctx, t, s))
	}
	if shrinks {
		warnings = append(warnings, c.sizeWarning(ctx, s, after.RetentionBytes))
	}
	if compacts {
		warnings = append(warnings, fmt.Sprintf("compaction will delete each record without a key, and all but the last of each key, among %s", s.all()))
	}
	if dropsTombstones {
		warnings = append(warnings, fmt.Sprintf("compaction will delete the tombstones of %s after %s, so a consumer that is further behind misses deletions",
			t.topic, AgeText(after.DeleteRetention)))
	}
	if splits && t.partitions > len(s.Partitions) {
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
func (c *Client) expiryWarning(ctx context.Context, t transition, s stock) string {
	age := t.after.RetentionAge
	reason := "will expire, because retention.ms is " + AgeText(age)
	if age < shortRetention {
		return s.all() + " " + reason
	}
	older, err := c.countOlder(ctx, s, time.Now().Add(-age))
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

// countOlder counts the offsets before each partition's first record at or after a time.
func (c *Client) countOlder(ctx context.Context, s stock, at time.Time) (count int64, _ error) {
	if s.err != nil {
		return 0, s.err
	}
	listed, listErr := c.offsetsAt(ctx, s.Name, at)
	for _, p := range s.Partitions {
		first, err := offsetOf(listed, listErr, s.Name, p.Partition)
		if err != nil {
			return 0, err
		}
		if first < 0 {
			first = p.EndOffset
		}
		count += max(min(first, p.EndOffset)-p.StartOffset, 0)
	}
	return count, nil
}

func (c *Client) offsetsAt(ctx context.Context, topic string, at time.Time) (kadm.ListedOffsets, error) {
	return c.listOffsets(ctx, topic, func(ctx context.Context, topics ...string) (kadm.ListedOffsets, error) {
		return c.adm.ListOffsetsAfterMilli(ctx, max(at.UnixMilli(), 0), topics...) // negative times are commands
	})
}

var errNoSizes = errors.New("a broker does not report its size, which needs Describe on the cluster")

// sizeWarning assumes that the records of a partition have the same size. It is empty if all
// partitions are within the limit.
func (c *Client) sizeWarning(ctx context.Context, s stock, limit int64) string {
	c.addSizes(ctx, []Topic{s.Topic})
	if s.tiered {
		c.addTiers(ctx, &s.Topic)
	}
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

// stock is what a topic holds. Records are counted by their offsets, which is too high after
// compaction and with transaction markers.
type stock struct {
	Topic

	records        int64
	sparse, tiered bool
	err            error // why records is unknown
}

func (c *Client) takeStock(ctx context.Context, topic string) stock {
	t, err := c.topicWith(ctx, topic, nil)
	if err != nil {
		return stock{Topic: Topic{Name: topic}, err: err}
	}
	c.addOffsets(ctx, &t)
	s := stock{Topic: t}
	for _, p := range t.Partitions {
		if p.Error != "" {
			s.err = errors.New(p.Error)
		}
		s.records += p.EndOffset - p.StartOffset
	}
	return s
}

func (s stock) isEmpty() bool { return s.err == nil && s.records == 0 }

func (s stock) all() string { return s.some(s.records) }

// some names a number of the topic's records.
func (s stock) some(count int64) string {
	text := Counted(count, "record") + " of " + s.Name
	switch {
	case s.err != nil:
		return "the records of " + s.Name
	case s.sparse:
		return "up to " + text
	case count == s.records && count > 1:
		return "all " + text
	default:
		return text
	}
}
