package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

// EndOffset stands for the present end of each partition.
const EndOffset int64 = -1

// Boundary is where the records that a deletion keeps begin.
type Boundary struct {
	// Offset may be EndOffset. It applies if Time is zero.
	Offset int64
	// Time keeps the first record with this timestamp or a later one, and all that follow it.
	Time time.Time
}

// DeleteRecords deletes the records before a boundary in these partitions, or in all.
func (c *Client) DeleteRecords(ctx context.Context, topic string, partitions []int32, before Boundary, dryRun bool) ([]Outcome, error) {
	t, err := c.topicWith(ctx, topic, partitions)
	if err != nil {
		return nil, err
	}
	if len(partitions) == 0 && len(t.Partitions) > 1 && before.Time.IsZero() && before.Offset != EndOffset {
		return nil, fmt.Errorf("%s has %d partitions, each with its own offsets: choose one with --partition, or give a time", topic, len(t.Partitions))
	}
	starts, refusals := c.newStarts(ctx, &t, before)
	readers, unlisted := c.readersOf(ctx, topic, dryRun)
	sent := maps.Clone(starts)
	if dryRun { // Kafka cannot validate a deletion, but checks one before offset 0 like any other
		for partition := range sent {
			sent[partition] = 0
		}
	}
	maps.Copy(refusals, c.deleteBefore(ctx, topic, sent))
	var outcomes []Outcome
	total, trimmed := recordLoss{}, 0
	for _, p := range t.Partitions {
		o := Outcome{Name: partitionName(topic, p.Partition), Action: Unchanged}
		if start := starts[p.Partition]; refusals[p.Partition] == nil && start > p.StartOffset {
			var loss recordLoss
			loss.add(p, start, readers)
			total.add(p, start, readers)
			trimmed++
			o.Action, o.Changes = Trimmed, []Change{{Key: "start offset", From: text(p.StartOffset), To: text(start)}}
			o.Warnings = []string{loss.warning(o.Name, "")}
		}
		o.finish(dryRun, refusals[p.Partition])
		outcomes = append(outcomes, o)
	}
	if trimmed == 0 {
		return outcomes, nil
	}
	last := &outcomes[len(outcomes)-1]
	if !before.Time.IsZero() {
		last.Warnings = append(last.Warnings, total.warning(topic, " from before "+before.Time.UTC().Format(time.RFC3339)))
	} else if trimmed > 1 {
		last.Warnings = append(last.Warnings, total.warning(topic, " in all"))
	}
	if unlisted != nil {
		last.warnf("more groups may not have read these records: %v", unlisted)
	}
	return outcomes, nil
}

// newStarts returns, for each partition, either its first offset to keep or why it has none. The end
// becomes a number, so that a retry does not delete newer records.
func (c *Client) newStarts(ctx context.Context, t *Topic, before Boundary) (starts map[int32]int64, refusals map[int32]error) {
	c.addOffsets(ctx, t) // first, so that a record that arrives during the search by time is kept
	var atTime listedOffsets
	if !before.Time.IsZero() {
		atTime = c.offsetsOfAll(ctx, []*Topic{t}, func(string) int64 { return timestampOf(before.Time) })
	}
	starts, refusals = map[int32]int64{}, map[int32]error{}
	for _, p := range t.Partitions {
		start := before.Offset
		var err error
		switch {
		case p.Error != "":
			err = errors.New(p.Error)
		case !before.Time.IsZero():
			start, err = atTime.within(t.Name, p)
		case start == EndOffset:
			start = p.EndOffset
		case start > p.EndOffset:
			err = WithMessage(kerr.OffsetOutOfRange, fmt.Sprint("the partition ends at offset ", p.EndOffset))
		}
		if err == nil {
			starts[p.Partition] = start
		} else {
			refusals[p.Partition] = err
		}
	}
	return starts, refusals
}

// readersOf returns the offsets of the groups that have one in a topic, or have a member that reads it.
// After an error some are missing.
func (c *Client) readersOf(ctx context.Context, topic string, dryRun bool) (groupOffsets, error) {
	limit := countTimeout
	if dryRun {
		limit = c.sideTimeout()
	}
	ctx, cancel := withPartOf(ctx, limit)
	defer cancel()
	byTopic, err := c.groupsByTopic(ctx, topic)
	readers := groupOffsets{}
	for _, group := range c.groupsAssigned(ctx, topic) {
		readers[group] = nil
	}
	maps.Copy(readers, byTopic[topic])
	return readers, err
}

// recordLoss counts deleted offsets, and those of them that each group has not read.
type recordLoss struct {
	records int64
	unread  map[string]int64
}

// add counts the offsets before a new start. A group without an offset has read none of them.
func (l *recordLoss) add(p Partition, start int64, readers groupOffsets) {
	l.records += start - p.StartOffset
	if l.unread == nil {
		l.unread = map[string]int64{}
	}
	for group, offsets := range readers {
		if next := max(offsets[p.Partition], p.StartOffset); next < start {
			l.unread[group] += start - next
		}
	}
}

func (l *recordLoss) warning(subject, which string) string {
	var text strings.Builder
	text.WriteString(subject + " loses " + Counted(l.records, "record") + which)
	for _, group := range slices.Sorted(maps.Keys(l.unread)) {
		fmt.Fprintf(&text, "; group %s has not read %d of them", group, l.unread[group])
	}
	return text.String()
}

// topicWith returns a topic with only these partitions, which must exist, or with all.
func (c *Client) topicWith(ctx context.Context, name string, partitions []int32) (Topic, error) {
	found, err := c.lookUp(ctx, []string{name})
	if err != nil || len(found) != 1 {
		return Topic{}, cmp.Or(err, ErrNoAnswer)
	}
	t := found[0]
	if t.err != nil {
		return Topic{}, fmt.Errorf("%s: %w", name, t.err)
	}
	for _, p := range partitions {
		if p < 0 || int(p) >= len(t.Partitions) {
			return Topic{}, fmt.Errorf("%s has no partition %d; its last is %d", name, p, len(t.Partitions)-1)
		}
	}
	if len(partitions) > 0 {
		t.Partitions = slices.DeleteFunc(t.Partitions, func(p Partition) bool { return !slices.Contains(partitions, p.Partition) })
	}
	return t.Topic, nil
}

// deleteBefore sends one request to each leader, and returns the answer for each partition. It repeats
// only the partitions with a transient error.
func (c *Client) deleteBefore(ctx context.Context, topic string, starts map[int32]int64) map[int32]error {
	answers := map[int32]error{}
	pending := map[int32]kadm.Offset{}
	for partition, start := range starts {
		pending[partition] = kadm.Offset{At: start}
	}
	_ = retry(ctx, func() (transient error) { // answers has each error
		if len(pending) == 0 {
			return nil
		}
		responses, failure := c.adm.DeleteRecords(ctx, kadm.Offsets{topic: pending})
		for partition := range pending {
			response, answered := responses.Lookup(topic, partition)
			if !answered {
				response.Err = cmp.Or(shardError(failure), ErrNoAnswer)
			}
			if answered || answers[partition] == nil || ctx.Err() == nil { // else the earlier error says more
				answers[partition] = response.Err
			}
			if isTransient(response.Err) {
				transient = response.Err
			} else {
				delete(pending, partition)
			}
		}
		return transient
	})
	undeletable := sync.OnceValue(func() string { return c.whyUndeletable(ctx, topic) })
	for partition, err := range answers {
		if errors.Is(err, kerr.TopicAuthorizationFailed) {
			answers[partition] = WithMessage(err, "the ACLs do not allow Delete on the topic")
		} else if errors.Is(err, kerr.PolicyViolation) {
			answers[partition] = WithMessage(err, undeletable())
		}
	}
	return answers
}

// whyUndeletable explains a POLICY_VIOLATION, because a DeleteRecords response has no message.
func (c *Client) whyUndeletable(ctx context.Context, topic string) string {
	const compacted, mirrored = "the topic's cleanup.policy lacks delete", "the topic follows a mirror"
	switch policy, _ := c.settings(ctx, TopicResource(topic), "cleanup.policy"); {
	case len(policy) != 1 || policy[0].Value == nil:
		return compacted + ", or " + mirrored
	case strings.Contains(*policy[0].Value, "delete"):
		return mirrored
	default:
		return compacted
	}
}
