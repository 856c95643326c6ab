package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

// EndOffset stands for the present end of each partition.
const EndOffset int64 = -1

// DeleteRecords deletes the records before an offset in these partitions, or in all.
func (c *Client) DeleteRecords(ctx context.Context, topic string, partitions []int32, before int64, dryRun bool) ([]Outcome, error) {
	t, err := c.topicWith(ctx, topic, partitions)
	if err != nil {
		return nil, err
	}
	if len(partitions) == 0 && len(t.Partitions) > 1 && before != EndOffset {
		return nil, fmt.Errorf("%s has %d partitions, each with its own offsets: choose one with --partition", topic, len(t.Partitions))
	}
	c.addOffsets(ctx, &t)
	counting, cancel := withPartOf(ctx, countTimeout)
	readers, _ := c.groupsByTopic(counting) // the warning is true without the groups that are missing
	cancel()
	var outcomes []Outcome
	for _, p := range t.Partitions {
		// The end is sent as a number, so that a retry does not delete newer records.
		start := before
		if before == EndOffset {
			start = p.EndOffset
		}
		o := Outcome{Name: fmt.Sprint(topic, "-", p.Partition), Action: Unchanged}
		if start > p.StartOffset {
			o.Action, o.Changes = Trimmed, []Change{{Key: "start offset", From: text(p.StartOffset), To: text(start)}}
			o.Warnings = []string{trimWarning(o.Name, p, start, readers[topic])}
		}
		switch {
		case p.Error != "":
			err = errors.New(p.Error)
		case start > p.EndOffset:
			err = WithMessage(kerr.OffsetOutOfRange, fmt.Sprint("the partition ends at offset ", p.EndOffset))
		case dryRun: // Kafka cannot validate a deletion, but checks one before offset 0 like any other
			err = c.deleteBefore(ctx, topic, p.Partition, 0)
		default:
			err = c.deleteBefore(ctx, topic, p.Partition, start)
		}
		o.finish(dryRun, err)
		outcomes = append(outcomes, o)
	}
	return outcomes, nil
}

// trimWarning counts the records before a new start offset, and those that groups have not read.
func trimWarning(name string, p Partition, start int64, readers groupOffsets) string {
	warning := name + " loses " + Counted(start-p.StartOffset, "record")
	for _, group := range slices.Sorted(maps.Keys(readers)) {
		if next, reads := readers[group][p.Partition]; reads && next >= 0 && next < start {
			warning += fmt.Sprintf("; group %s has not read %d of them", group, start-max(next, p.StartOffset))
		}
	}
	return warning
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

func (c *Client) deleteBefore(ctx context.Context, topic string, partition int32, offset int64) error {
	err := retry(ctx, func() error {
		responses, err := c.adm.DeleteRecords(ctx, kadm.Offsets{topic: {partition: {At: offset}}})
		if err != nil {
			return shardError(err)
		}
		response, err := responses.On(topic, partition, nil)
		return cmp.Or(err, response.Err)
	})
	if errors.Is(err, kerr.TopicAuthorizationFailed) {
		return WithMessage(err, "the ACLs do not allow Delete on the topic")
	}
	if errors.Is(err, kerr.PolicyViolation) {
		return WithMessage(err, c.whyUndeletable(ctx, topic))
	}
	return err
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
