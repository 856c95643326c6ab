package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/progress"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// quietTime is how long a topic must not change on the source before a planned promotion. A mirror
// cannot fence the source's clients, so it can only observe that they have stopped.
const quietTime = 10 * time.Second

// maxQuietGap is the most that the time between two snapshots counts. A source that does not answer
// takes no records either, although its producers may only be waiting for it.
const maxQuietGap = 2 * pollInterval

// quietPeriod is the time in which the snapshots of a topic have been equal.
type quietPeriod struct {
	observed  time.Duration
	lastSeen  time.Time
	positions map[position]int64
	// note says what has changed at its beginning.
	note string
}

// position names a group's offset in a partition, or without a group its high watermark.
type position struct {
	group     string
	partition int32
}

// cutover is one comparison of both clusters for the planned promotions.
type cutover struct {
	*session

	snap   *snapshot
	starts map[assignment.Key]int64 // the source's log starts
	led    map[assignment.Key]progress.Partition
	waits  map[uuid.UUID]string
	// excluded is the exclusion under which excludedGroups were taken out of the snapshot.
	excluded       policy.MirrorExclusion
	excludedGroups []*sourceGroup
}

// advancePromotions completes the planned promotions that are ready, and notes what the others wait
// for.
func (s *session) advancePromotions(ctx context.Context) error {
	if err := s.commit(ctx, func() error { return s.alignRows(ctx) }); err != nil {
		return err
	}
	d := s.definition()
	planned := d.Promotions
	if len(planned) == 0 {
		s.quiet = nil
		return nil
	}
	rows := s.among(setOf(planned...))
	snap, err := s.takeSnapshot(ctx, rows, true)
	if err != nil {
		s.quiet = nil // see maxQuietGap
		return err
	}
	excludes := matcher(d.Excluded.Groups)
	isExcluded := func(g *sourceGroup) bool { return excludes(g.name) }
	excludedGroups := filter(snap.groups, isExcluded)
	snap.groups = slices.DeleteFunc(snap.groups, isExcluded)
	s.noteActivity(snap, rows)
	c := cutover{s, snap, s.remote.bounds(ctx, snap.listing, rows, earliest), s.measure(ctx), map[uuid.UUID]string{}, d.Excluded, excludedGroups}
	for _, topics := range planned {
		err = errors.Join(err, c.advance(ctx, topics))
	}
	s.record(func(o *observations) { o.waits = c.waits })
	return err
}

// noteActivity begins a new quiet period for each topic that differs from the last snapshot.
func (s *session) noteActivity(snap *snapshot, rows []*assignment.Topic) {
	next := make(map[uuid.UUID]quietPeriod, len(rows))
	for _, row := range rows {
		next[row.ID] = quietPeriod{lastSeen: time.Now(), positions: map[position]int64{}, note: checkingQuiet}
		for key := range partitionsOf(row) {
			if end, known := snap.watermarks[key]; known {
				next[row.ID].positions[position{partition: key.Partition}] = end
			}
		}
	}
	for _, g := range snap.groups {
		for _, o := range g.offsets {
			next[o.TopicID].positions[position{g.name, o.Partition.Partition}] = o.Offset
		}
	}
	for id, now := range next {
		if last, known := s.quiet[id]; known && maps.Equal(last.positions, now.positions) {
			last.observed += min(snap.at.Sub(last.lastSeen), maxQuietGap)
			last.lastSeen = snap.at
			next[id] = last
		} else if known {
			now.note = activity(last.positions, now.positions)
			next[id] = now
		}
	}
	s.quiet = next
}

const checkingQuiet = "checking that the source stays unchanged for 10 seconds"

// activity names the first position that has moved. Producers come before groups.
func activity(before, after map[position]int64) string {
	moved := filter(slices.Collect(maps.Keys(after)), func(p position) bool {
		last, known := before[p]
		return known && last != after[p]
	})
	if len(moved) == 0 {
		return checkingQuiet
	}
	first := slices.MinFunc(moved, func(a, b position) int {
		return cmp.Or(cmp.Compare(a.group, b.group), cmp.Compare(a.partition, b.partition))
	})
	if first.group != "" {
		return fmt.Sprintf("group %.255q is still committing offsets on the source; stop it, or promote with --exclude-groups", first.group)
	}
	return fmt.Sprintf("the source is still being written to (partition %d); stop its producers, or promote with --all --exclude-topics", first.partition)
}

// advance promotes the topics of one promotion, unless one of them has an obstacle.
func (c *cutover) advance(ctx context.Context, topics []string) error {
	rows := c.among(topics)
	if c.waitForAny(rows, c.recordsObstacle) || c.waitForAll(rows, c.missingTopics(topics)) || c.waitForAll(rows, c.importGroups(ctx, rows)) {
		return nil
	}
	if err := c.copyTopics(ctx); err != nil {
		return err
	}
	return c.commit(ctx, func() error {
		wanted := slices.ContainsFunc(c.definition().Promotions, func(planned []string) bool { return slices.Equal(planned, topics) })
		unchanged := c.definition().Excluded == c.excluded && slices.EqualFunc(rows, c.among(topics), func(a, b *assignment.Topic) bool {
			return a.ID == b.ID && len(a.Partitions) == len(b.Partitions)
		})
		if !wanted || !unchanged || c.waitForAny(rows, c.metadataObstacle) || c.waitForAll(rows, c.missingTopics(topics)) {
			return nil
		}
		return c.promote(ctx, topics, false)
	})
}

// waitForAny reports whether a topic has an obstacle. The others then wait for that topic.
func (c *cutover) waitForAny(rows []*assignment.Topic, obstacle func(*assignment.Topic) string) bool {
	var blocked []string
	for _, row := range rows {
		if note := obstacle(row); note != "" {
			c.waits[row.ID], blocked = note, append(blocked, row.Name)
		}
	}
	return len(blocked) > 0 && c.waitForAll(rows, "it is promoted together with "+some(blocked))
}

// waitForAll gives topics a note, and reports whether there is one.
func (c *cutover) waitForAll(rows []*assignment.Topic, note string) bool {
	for _, row := range rows {
		c.waits[row.ID] = cmp.Or(c.waits[row.ID], note)
	}
	return note != ""
}

// recordsObstacle is empty if a topic is quiet on the source, and has the same records here.
func (c *cutover) recordsObstacle(row *assignment.Topic) string {
	if quiet, known := c.quiet[row.ID]; !known || quiet.observed < quietTime {
		return cmp.Or(quiet.note, checkingQuiet)
	}
	for key := range partitionsOf(row) {
		end, hasEnd := c.snap.watermarks[key]
		start, hasStart := c.starts[key]
		switch p, answered := c.led[key]; {
		case !hasEnd || !hasStart:
			return fmt.Sprintf("the source does not report the offsets of partition %d; bring it online there, or use --force", key.Partition)
		case !answered:
			return noLeader(key.Partition)
		case p.Failure != "" || !p.Verified:
			return fmt.Sprintf("partition %d: %s", key.Partition, cmp.Or(p.Failure, p.Waiting, "its log is being compared with the source's"))
		case p.HighWatermark < end:
			return fmt.Sprintf("partition %d is still being copied; kaas mirror describe %s shows the time left", key.Partition, c.name)
		case p.HighWatermark > end:
			return fmt.Sprintf("partition %d has records beyond the source's end; if this persists, keep them with --force", key.Partition)
		case p.LastStable < end:
			return fmt.Sprintf("partition %d has an open transaction at offset %d; let it time out, or abort it on the source with kaas transactions abort",
				key.Partition, p.LastStable)
		case p.LogStart < start:
			return fmt.Sprintf("partition %d is deleting the records that the source has deleted", key.Partition)
		}
	}
	return ""
}

// metadataObstacle is empty if the last copy of a topic's settings and partition count succeeded.
func (c *cutover) metadataObstacle(row *assignment.Topic) (note string) {
	c.observe(func(o *observations) {
		if copied, found := o.copies[row.Name]; !found {
			note = "the source does not list the topic; if this persists, use --force"
		} else if copied.err != nil {
			note = fmt.Sprintf("%v; correct that, or use --force", copied.err)
		}
	})
	return note
}

// missingTopics keeps a promotion of all topics from leaving some behind unnoticed.
func (c *cutover) missingTopics(topics []string) (note string) {
	if isAll(topics) {
		c.observe(func(o *observations) {
			if missing := filter(c.missing(o.listing), selector(c.definition(), topics)); len(missing) > 0 {
				note = fmt.Sprintf("not all topics are copied (%[1]s); see kaas mirror describe %[2]s, or leave them out with kaas mirror promote %[2]s --all --exclude-topics",
					some(missing), c.name)
			}
		})
	}
	return note
}

// importGroups imports the final offsets, and returns the obstacle of the first group that has one.
func (c *cutover) importGroups(ctx context.Context, rows []*assignment.Topic) string {
	if err := c.snap.importedErr; err != nil {
		return fmt.Sprintf("the groups of this cluster cannot be listed: %v; if this persists, see kaas status", err)
	}
	ahead, onSource, excluded := map[string][]string{}, map[string][]string{}, map[string][]string{}
	for _, g := range c.excludedGroups {
		for _, topic := range topicsOf(g.offsets) {
			excluded[topic] = append(excluded[topic], g.name)
		}
	}
	for _, g := range c.importOffsets(ctx, c.snap, c.snap.number, rows, c.led) {
		if note := g.obstacle(); note != "" && !g.isHidden() {
			return fmt.Sprintf("group %.255q %s", g.name, note)
		}
		for _, topic := range topicsOf(g.passed) {
			ahead[topic] = append(ahead[topic], g.name)
		}
		if g.running {
			for _, topic := range topicsOf(g.offsets) {
				onSource[topic] = append(onSource[topic], g.name)
			}
		}
	}
	c.record(func(o *observations) {
		for _, row := range rows {
			o.promotedGroups[row.ID] = adminapi.PromotedGroups{GroupsAhead: ahead[row.Name], GroupsOnSource: onSource[row.Name], GroupsExcluded: excluded[row.Name]}
		}
	})
	return ""
}
