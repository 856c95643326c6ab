package admin

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
)

// Every command that changes the settings or the partitions of topics gets its warnings here. They
// follow from the effective configuration before and after, so it does not matter whether a value
// is set, removed or inherited. They are computed before the change, and never make it fail: what
// cannot be found out in time is a warning too.

// LossWarnings says, for each existing topic, which records an edit deletes or splits.
func (c *Client) LossWarnings(ctx context.Context, edits map[string]TopicEdit) map[string][]string {
	ctx, cancel := withPartOf(ctx, checkTimeout)
	defer cancel()
	topics := slices.DeleteFunc(slices.Sorted(maps.Keys(edits)), func(topic string) bool {
		return edits[topic].Partitions == 0 && !edits[topic].touches(cleanupKeys)
	})
	described := c.describeCleanup(ctx, topics)
	defaults := sync.OnceValues(func() (brokerDefaults, error) {
		broker, err := c.FirstBroker(ctx)
		if err != nil {
			return brokerDefaults{}, err
		}
		return c.describeDefaults(ctx, broker)
	})
	var transitions []transition
	unknown := map[string]error{}
	for _, topic := range topics {
		t, err := described[topic].transition(topic, edits[topic], defaults)
		if err == nil {
			transitions = append(transitions, t)
		} else {
			unknown[topic] = err
		}
	}
	warnings := c.warnOf(ctx, transitions)
	for topic, s := range c.takeStocks(ctx, slices.Collect(maps.Keys(unknown))) {
		if !s.isEmpty() {
			warnings[topic] = []string{unknownLoss(topic, unknown[topic])}
		}
	}
	return warnings
}

// transition reads the brokers' defaults only if a removed override returns to one.
func (s cleanupSettings) transition(topic string, edit TopicEdit, defaults func() (brokerDefaults, error)) (transition, error) {
	t := transition{topic: topic, before: resolve(config.Values{}, s.effective), partitions: edit.Partitions}
	if s.err != nil {
		return t, s.err
	}
	edit.Unset = slices.DeleteFunc(slices.Clone(edit.Unset), func(key string) bool {
		_, overridden := s.overrides[key]
		return !overridden
	})
	if len(brokerCleanupKeys(edit.Unset)) == 0 {
		t.after = resolve(config.Values{}, edit.applyTo(s.effective))
		return t, nil
	}
	d, err := defaults()
	t.after = resolve(d.values(), edit.applyTo(s.overrides))
	return t, err
}

// inheritedLossWarnings is LossWarnings for the topics that inherit what an edit of brokers changes.
func (c *Client) inheritedLossWarnings(ctx context.Context, r Resource, edit ConfigEdit) (warnings []string) {
	if !edit.touches(brokerCleanupKeys(cleanupKeys)) {
		return nil
	}
	ctx, cancel := withPartOf(ctx, checkTimeout)
	defer cancel()
	const all = "the topics that inherit it"
	before, err := c.editedDefaults(ctx, r, edit)
	if err != nil {
		return []string{unknownLoss(all, err)}
	}
	topics, err := c.TopicNames(ctx)
	if err != nil {
		return []string{unknownLoss(all, err)}
	}
	described := c.describeCleanup(ctx, topics)
	old, edited := before.values(), before.after(r, edit).values()
	if ctx.Err() != nil {
		return []string{unknownLoss(all, ctx.Err())}
	}
	var transitions []transition
	for _, topic := range topics {
		if s := described[topic]; s.err == nil {
			transitions = append(transitions, transition{topic: topic, before: resolve(old, s.overrides), after: resolve(edited, s.overrides)})
		}
	}
	losses := c.warnOf(ctx, transitions)
	for _, topic := range topics {
		if err := described[topic].err; err != nil {
			warnings = append(warnings, unknownLoss(topic, err))
		}
		warnings = append(warnings, losses[topic]...)
	}
	return warnings
}

// editedDefaults returns the defaults of a broker that the edit reaches, if there is one. A broker's
// own setting hides the one for all brokers.
func (c *Client) editedDefaults(ctx context.Context, r Resource, edit ConfigEdit) (d brokerDefaults, err error) {
	if r != BrokerResource("") {
		return c.describeDefaults(ctx, r)
	}
	brokers, err := c.liveBrokers(ctx)
	for _, id := range brokers {
		d, err = c.describeDefaults(ctx, BrokerResource(strconv.Itoa(int(id))))
		if err != nil || !edit.touches(slices.Collect(maps.Keys(d.own))) {
			break
		}
	}
	return d, err
}

func unknownLoss(subject string, err error) string {
	return fmt.Sprintf("cannot tell whether this change deletes records of %s: %v", subject, err)
}

// NewTopicWarnings is LossWarnings for a topic that is created with these overrides.
func NewTopicWarnings(topic string, overrides map[string]string) []string {
	return transition{topic: topic, before: resolve(config.Values{}, nil), after: resolve(config.Values{}, overrides)}.missingUnit()
}

// Counted writes a count with its noun, whose plural ends in s.
func Counted[N int | int64](count N, noun string) string {
	if count == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", count, noun)
}

// AgeText writes a duration in the largest unit of the command line that keeps it exact.
func AgeText(age time.Duration) string {
	const day = 24 * time.Hour
	for _, unit := range []struct {
		length time.Duration
		name   string
	}{{day, "d"}, {time.Hour, "h"}, {time.Minute, "m"}, {time.Second, "s"}} {
		if age > 0 && age%unit.length == 0 {
			return fmt.Sprintf("%d%s", age/unit.length, unit.name)
		}
	}
	return fmt.Sprintf("%dms", age.Milliseconds())
}
