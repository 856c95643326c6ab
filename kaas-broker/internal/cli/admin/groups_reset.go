package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
)

// Position is where a group's offsets are reset to. Exactly one of the first four fields is set.
type Position struct {
	offset *int64
	shift  *int64
	time   *time.Time
	saved  map[string]map[int32]int64
	origin string // of saved, for messages
	share  bool   // saved is from a share group, so a new group becomes one too
	bound  bool   // offset stands for earliest or latest
	// asTime is what offset would mean as a time; zero if that is implausible.
	asTime time.Time
}

// ParsePosition reads earliest, latest, an offset, +N or -N from the committed offset, or a time as
// ParseTime does. A number is always an offset.
func ParsePosition(text string, now time.Time) (Position, error) {
	text = strings.TrimSpace(text) // ParseTime would take a padded offset for a time
	signed := strings.HasPrefix(text, "+") || strings.HasPrefix(text, "-")
	if number, err := strconv.ParseInt(text, 10, 64); err == nil && signed {
		return Position{shift: &number}, nil
	} else if err == nil {
		return Position{offset: &number, asTime: unixTime(number, now)}, nil
	}
	if at, err := ParseTime(text, now); err == nil {
		return Position{time: &at}, nil
	} else if !errors.Is(err, ErrNoTime) {
		return Position{}, err
	}
	switch text {
	case "earliest":
		return Position{offset: new(int64(0)), bound: true}, nil
	case "latest":
		return Position{offset: new(int64(math.MaxInt64)), bound: true}, nil
	}
	return Position{}, errors.New("want earliest, latest, an offset, +N, -N, a time such as 2030-01-31 or 2030-01-31T12:00:00Z, or an age such as 90m or 1d")
}

// SavedPosition has an offset for each topic and partition. -1 leaves a partition as it is.
func SavedPosition(offsets map[string]map[int32]int64) Position {
	return Position{saved: offsets, origin: "the file"}
}

// GroupPosition returns the committed offsets of a group.
func (c *Client) GroupPosition(ctx context.Context, group string) (Position, error) {
	described, committed, err := c.group(ctx, group)
	if err == nil && described.State == stateDead {
		err = c.noSuchGroup(ctx, group)
	}
	if err = cmp.Or(err, committed.Error()); err != nil {
		return Position{}, fmt.Errorf("%s: %w", group, err)
	}
	saved := map[string]map[int32]int64{}
	for _, offset := range committed.Sorted() {
		if saved[offset.Topic] == nil {
			saved[offset.Topic] = map[int32]int64{}
		}
		saved[offset.Topic][offset.Partition] = offset.At
	}
	return Position{saved: saved, origin: "group " + group, share: described.share != nil}, nil
}

// Selection maps topics to some of their partitions, or to nil for all.
type Selection map[string]map[int32]bool

func (s Selection) add(topic string, partition int32) {
	if s[topic] == nil {
		s[topic] = map[int32]bool{}
	}
	s[topic][partition] = true
}

func (s Selection) has(topic string, partition int32) bool {
	partitions, found := s[topic]
	return found && (partitions == nil || partitions[partition])
}

// ResetOffsets commits new offsets for an inactive group, within the range of each partition. An
// empty selection means the partitions with a committed or saved offset. Nothing is committed
// unless every new offset is known. With share, the group must be or become a share group.
func (c *Client) ResetOffsets(ctx context.Context, group string, selected Selection, to Position, share, dryRun bool) ([]Outcome, error) {
	described, committed, err := c.group(ctx, group)
	share = share || to.share && described.State == stateDead
	if err == nil && share {
		err = c.checkMayBeShare(ctx, &described)
	}
	if err = cmp.Or(err, checkInactive(&described)); err != nil {
		return nil, fmt.Errorf("%s: %w", group, err)
	}
	var plan resetPlan
	if to.saved != nil {
		if selected, err = c.selectSaved(ctx, to, selected, committed, &plan); err != nil {
			return nil, fmt.Errorf("%w; nothing was changed", err)
		}
	} else if len(selected) == 0 {
		plan.onlyCommitted = true
		if selected = committedPartitions(committed); len(selected) == 0 {
			return nil, fmt.Errorf("group %s has no committed offsets; name a topic with --topic", group)
		}
	}
	if err := c.planReset(ctx, selected, to, committed, &plan); err != nil {
		return nil, err
	}
	commit := c.adm.CommitOffsets
	if share || described.share != nil {
		commit = c.alterShareOffsets
	}
	var responses kadm.OffsetResponses
	if !dryRun {
		if responses, err = commit(ctx, group, plan.offsets); err != nil {
			return nil, fmt.Errorf("commit the offsets of %s: %w", group, err)
		}
	}
	o := Outcome{Name: group, Action: Altered, Warnings: plan.warnings}
	if described.State == stateDead {
		o.Action = Created
	}
	for _, offset := range plan.offsets.Sorted() {
		change := Change{Key: partitionName(offset.Topic, offset.Partition), To: text(offset.At)}
		if old, found := committed.Lookup(offset.Topic, offset.Partition); found && old.At >= 0 {
			change.From = text(old.At)
		}
		if response, _ := responses.Lookup(offset.Topic, offset.Partition); response.Err != nil {
			o.Error = cmp.Or(o.Error, change.Key+": "+response.Err.Error())
			continue
		}
		o.Changes, o.Done = append(o.Changes, change), !dryRun
	}
	return []Outcome{o}, nil
}

func committedPartitions(committed kadm.OffsetResponses) Selection {
	selected := Selection{}
	for _, offset := range committed.Sorted() {
		selected.add(offset.Topic, offset.Partition)
	}
	return selected
}

// selectSaved returns the partitions that have a saved offset, among the wanted ones if there are any.
func (c *Client) selectSaved(ctx context.Context, to Position, wanted Selection, committed kadm.OffsetResponses, plan *resetPlan) (Selection, error) {
	for topic, partitions := range wanted {
		if to.saved[topic] == nil {
			return nil, fmt.Errorf("%s has no offsets of topic %s", to.origin, topic)
		}
		for partition := range partitions {
			if _, found := to.saved[topic][partition]; !found {
				return nil, fmt.Errorf("%s has no offset of %s", to.origin, partitionName(topic, partition))
			}
		}
	}
	wants := func(topic string, partition int32) bool { return len(wanted) == 0 || wanted.has(topic, partition) }
	selected := Selection{}
	for _, topic := range slices.Sorted(maps.Keys(to.saved)) {
		for _, partition := range slices.Sorted(maps.Keys(to.saved[topic])) {
			if wants(topic, partition) && to.saved[topic][partition] >= 0 {
				selected.add(topic, partition)
			}
		}
	}
	topics := slices.Sorted(maps.Keys(selected))
	unreadable := c.mayReadTopics(ctx, topics)
	for _, topic := range topics {
		if err := unreadable[topic]; err != nil {
			return nil, fmt.Errorf("topic %s: %w", topic, err)
		}
	}
	if len(selected) == 0 {
		return nil, errors.New(to.origin + " has no committed offsets")
	}
	for _, old := range committed.Sorted() {
		if old.At >= 0 && to.saved[old.Topic] != nil && wants(old.Topic, old.Partition) && !selected.has(old.Topic, old.Partition) {
			plan.warnf("%s has no offset in %s, and stays at %d; kaas groups delete-offsets removes it", partitionName(old.Topic, old.Partition), to.origin, old.At)
		}
	}
	return selected, nil
}

func (t *Topic) checkPartitions(partitions map[int32]bool) error {
	for index := range partitions {
		if int(index) >= len(t.Partitions) {
			return fmt.Errorf("there is no partition %d: the last is %d", index, len(t.Partitions)-1)
		}
	}
	return nil
}

// planReset adds the new offsets of all selected topics to plan.
func (c *Client) planReset(ctx context.Context, selected Selection, to Position, committed kadm.OffsetResponses, plan *resetPlan) error {
	topics, err := c.lookUp(ctx, slices.Collect(maps.Keys(selected)))
	if err != nil {
		return err
	}
	for _, t := range topics {
		if err := cmp.Or(t.err, t.checkPartitions(selected[t.Name])); err != nil {
			return fmt.Errorf("topic %s: %w; nothing was changed", t.Name, err)
		}
	}
	found := foundTopics(topics)
	var atTime listedOffsets
	if to.time != nil {
		atTime = c.offsetsOfAll(ctx, found, func(string) int64 { return timestampOf(*to.time) })
	}
	c.addOffsets(ctx, found...)
	for _, t := range found {
		if err := plan.addTopic(t, selected[t.Name], to, atTime, committed); err != nil {
			return fmt.Errorf("topic %s: %w; nothing was changed", t.Name, err)
		}
	}
	return nil
}

func (p *resetPlan) addTopic(t *Topic, partitions map[int32]bool, to Position, atTime listedOffsets, committed kadm.OffsetResponses) error {
	for _, one := range t.Partitions {
		if partitions != nil && !partitions[one.Partition] {
			continue
		}
		var (
			offset int64
			err    error
		)
		switch old, found := committed.Lookup(t.Name, one.Partition); {
		case one.Error != "":
			err = errors.New(one.Error)
		case to.offset != nil && *to.offset > one.EndOffset && !to.asTime.IsZero():
			err = fmt.Errorf("offset %d is above the end, %d, and looks like a time: write --to %s, or --to latest",
				*to.offset, one.EndOffset, to.asTime.Format(time.RFC3339Nano))
		case to.saved != nil:
			offset = to.saved[t.Name][one.Partition]
		case to.offset != nil:
			offset = *to.offset
		case to.time != nil:
			if offset, err = atTime.of(t.Name, one.Partition); offset < 0 {
				offset = one.EndOffset // no record is that new
			}
		case !found || old.At < 0:
			err = errors.New("there is no committed offset to count from")
		default:
			offset = old.At + min(*to.shift, math.MaxInt64-old.At)
		}
		if err != nil {
			return fmt.Errorf("partition %d: %w", one.Partition, err)
		}
		p.offsets.AddOffset(t.Name, one.Partition, min(max(offset, one.StartOffset), one.EndOffset), -1)
		switch name := partitionName(t.Name, one.Partition); {
		case to.bound || to.time != nil:
		case offset > one.EndOffset:
			p.warnf("%s: offset %d is above the end of the log, and becomes %d", name, offset, one.EndOffset)
		case offset < one.StartOffset:
			p.warnf("%s: offset %d is below the start of the log, and becomes %d", name, offset, one.StartOffset)
		}
	}
	p.warnOfUnread(t, committed)
	return nil
}

type resetPlan struct {
	offsets  kadm.Offsets
	warnings []string
	// onlyCommitted means that the user has named no topic, and may expect all partitions to be reset.
	onlyCommitted bool
}

// warnOfUnread names the records of a topic that the group skips, or may skip.
func (p *resetPlan) warnOfUnread(t *Topic, committed kadm.OffsetResponses) {
	var skipped int64
	left := display.PartitionSet{}
	for _, one := range t.Partitions {
		old, hadOffset := committed.Lookup(t.Name, one.Partition)
		switch next, reset := p.offsets.Lookup(t.Name, one.Partition); {
		case reset && hadOffset && old.At >= 0:
			skipped += max(next.At-max(old.At, one.StartOffset), 0)
		case !reset && p.onlyCommitted && one.EndOffset > one.StartOffset:
			left[t.Name] = append(left[t.Name], one.Partition)
		}
	}
	if skipped > 0 {
		p.warnf("the group skips %s of %s", Counted(skipped, "unread record"), t.Name)
	}
	if len(left) > 0 {
		p.warnf("the partitions %s have no committed offset, and are not reset; --topic %s includes them", left, t.Name)
	}
}

func (p *resetPlan) warnf(format string, args ...any) {
	p.warnings = append(p.warnings, fmt.Sprintf(format, args...))
}
