package deadletter

import (
	"strconv"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
)

// letter is what differs between the letters of one request.
type letter struct {
	offset     int64
	deliveries int16
	cause      Cause
	key, value []byte
}

// headers are Kafka's, in its order. The record's own are never copied.
func (l *letter) headers(r *Request) []batch.Header {
	number := func(n int64) []byte { return strconv.AppendInt(nil, n, 10) }
	headers := append(make([]batch.Header, 0, 6),
		batch.Header{Key: "__dlq.errors.topic", Value: []byte(r.Source.Topic)},
		batch.Header{Key: "__dlq.errors.partition", Value: number(int64(r.Source.Partition))},
		batch.Header{Key: "__dlq.errors.offset", Value: number(l.offset)},
		batch.Header{Key: "__dlq.errors.group", Value: []byte(r.Group)},
	)
	if l.deliveries != share.AwaitsDeadLetter {
		headers = append(headers, batch.Header{Key: "__dlq.errors.delivery.count", Value: number(int64(l.deliveries))})
	}
	switch l.cause {
	case Rejected:
		return append(headers, batch.Header{Key: "__dlq.errors.message", Value: []byte("Offset rejected by client.")})
	case DeliveryLimit:
		return append(headers, batch.Header{Key: "__dlq.errors.message", Value: []byte("Offset delivery count exceeded the threshold.")})
	default:
		return headers
	}
}

// maxBytes is an upper bound of the letter's size in a batch, with the batch's header.
func (l *letter) maxBytes(r *Request) int {
	return 320 + len(r.Group) + len(r.Source.Topic) + len(l.key) + len(l.value)
}

// cursor walks the records of a request.
type cursor struct {
	ranges []Range
	next   int64 // the offset of the next record, if there are more
}

func (c *cursor) more() bool { return len(c.ranges) > 0 }

func (c *cursor) pop() letter {
	l := letter{offset: c.next, deliveries: c.ranges[0].Deliveries, cause: c.ranges[0].Cause}
	c.next++
	if c.next > c.ranges[0].Last {
		c.ranges = c.ranges[1:]
		if c.more() {
			c.next = c.ranges[0].First
		}
	}
	return l
}
