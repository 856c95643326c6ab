package api

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// awaitTakeovers holds the request for its partitions that are being taken over. It blocks the
// connection's reader, so no later batch can pass a held one. Half of the request's timeout is left
// for the commit.
func (c *produceCall) awaitTakeovers(ctx context.Context, received time.Time, timeout time.Duration) {
	// All are promoted before the first wait, so that their takeovers run together.
	for i := range c.appends {
		pending := &c.appends[i]
		if _, held := holdDeadline(pending.err, received, maxHold); held && c.handlers.MarkBusy != nil {
			c.handlers.MarkBusy(pending.topic, pending.sent.Partition)
		}
	}
	limit := min(maxHold, timeout/2)
	for i := range c.appends {
		pending := &c.appends[i]
		until, _ := holdDeadline(pending.err, received, limit)
		if until.IsZero() {
			continue
		}
		// This runs even after the deadline, because the partition may have opened during the wait
		// for another one.
		partition, err := c.handlers.holdForTakeover(ctx, c.request.Key(), pending.topic, pending.sent.Partition, until)
		pending.found(partition, err, c.handlers.Limits)
	}
	c.handlers.earlyBatches.keepOrder(c.conn, c.appends)
}

// earlyBatchRetention is how long an early batch keeps later ones out. By then the producer has the
// error, and sends in order again.
const earlyBatchRetention = 10 * time.Second

// earlyBatches remembers the idempotent batches that were refused because they arrived before their
// partition was open. A log accepts any sequence from a producer that it does not know, so the next
// batch in flight would otherwise be written first.
type earlyBatches struct {
	// byConn maps a *protocol.Conn to a map[assignment.Key]earlyBatch, which only its reader uses.
	byConn sync.Map
}

type earlyBatch struct {
	producerID int64
	epoch      int16
	sequence   int32
	refused    time.Time
}

// keepOrder records a request's early batches, and refuses those that would pass one.
func (e *earlyBatches) keepOrder(conn *protocol.Conn, appends []pendingAppend) {
	stored, _ := e.byConn.Load(conn)
	early, _ := stored.(map[assignment.Key]earlyBatch)
	for i := range appends {
		pending := &appends[i]
		isEarly := errors.Is(pending.err, ownership.ErrTakingOver) || errors.Is(pending.err, ownership.ErrElsewhere) ||
			errors.Is(pending.err, ownership.ErrUnavailable)
		mayPass := pending.err == nil && len(early) > 0
		if (!isEarly && !mayPass) || !isIdempotent(pending.sent.Records) {
			continue
		}
		if early == nil {
			early = map[assignment.Key]earlyBatch{}
			e.byConn.Store(conn, early)
			conn.OnClose(func() { e.byConn.Delete(conn) })
		}
		key := assignment.Key{Topic: pending.topic.ID, Partition: pending.sent.Partition}
		b := batch.Batch(pending.sent.Records)
		passes := early[key].precedes(b)
		switch {
		case isEarly && passes:
			// The first refused batch stays recorded, because the producer must resume with that
			// one.
		case isEarly:
			early[key] = earlyBatch{
				producerID: b.ProducerID(),
				epoch:      b.ProducerEpoch(),
				sequence:   b.BaseSequence(),
				refused:    time.Now(),
			}
		case passes && !pending.knowsProducer(b):
			pending.err = fmt.Errorf("%w: an earlier batch must be sent again first", kerr.NotLeaderForPartition)
		default:
			delete(early, key)
		}
	}
}

// precedes reports whether b is a later batch of the same producer, and e has not expired.
func (e earlyBatch) precedes(b batch.Batch) bool {
	return e.producerID == b.ProducerID() && e.epoch == b.ProducerEpoch() && e.sequence < b.BaseSequence() &&
		time.Since(e.refused) < earlyBatchRetention
}

// knowsProducer reports whether the log checks the batch's sequence itself.
func (p *pendingAppend) knowsProducer(b batch.Batch) bool {
	_, known := p.partition.Producer(b.ProducerID())
	return known
}

func isIdempotent(records []byte) bool {
	return hasBatchHeader(records) && batch.Batch(records).ProducerID() >= 0
}
