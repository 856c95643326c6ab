package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
)

// stock is what a topic holds. Records are counted by their offsets, which is too high after
// compaction and with transaction markers.
type stock struct {
	Topic

	records int64
	sparse  bool
	err     error // why records is unknown
}

func (c *Client) takeStock(ctx context.Context, topic string) stock {
	return c.takeStocks(ctx, []string{topic})[topic]
}

// takeStocks returns an entry for each topic.
func (c *Client) takeStocks(ctx context.Context, topics []string) map[string]stock {
	if len(topics) == 0 {
		return nil
	}
	found, err := c.lookUp(ctx, topics)
	stocks := make(map[string]stock, len(topics))
	for _, topic := range topics {
		stocks[topic] = stock{Topic: Topic{Name: topic}, err: cmp.Or(err, ErrNoAnswer)}
	}
	c.addOffsets(ctx, foundTopics(found)...)
	for _, t := range found {
		s := stock{Topic: t.Topic}
		if t.err != nil {
			s.err = fmt.Errorf("%s: %w", t.Name, t.err)
		}
		for _, p := range t.Partitions {
			if p.Error != "" {
				s.err = errors.New(p.Error)
			}
			s.records += p.EndOffset - p.StartOffset
		}
		stocks[t.Name] = s
	}
	return stocks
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
