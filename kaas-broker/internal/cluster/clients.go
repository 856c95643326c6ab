package cluster

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-protocol"
)

// A request is evidence that clients reach this broker for twice the interval that preceded it,
// within these bounds. Busy clients are then missed soon, and slow ones do not count as gone.
const (
	minEvidence = 3 * time.Second
	maxEvidence = 20 * time.Second
	// requestResolution keeps most requests from taking a lock.
	requestResolution = 100 * time.Millisecond
	// dependenceTime is how long after a request its work may still need other brokers: the default
	// of transaction.max.timeout.ms.
	dependenceTime = 15 * time.Minute
)

// clientActivity knows when clients last reached this broker. The zero value is ready to use.
type clientActivity struct {
	last      timestamp
	dependent timestamp // of the last request that needs calls between brokers

	mu    sync.Mutex
	until time.Time // when the evidence expires
}

// observe records each request. The broker's own requests have no remote address, and do not count.
func (c *clientActivity) observe(start protocol.StartFunc) protocol.StartFunc {
	return func(ctx context.Context, request *protocol.Request) protocol.FinishFunc {
		if request.Conn.Remote() != nil {
			c.record(request.Received)
			if dependsOnPeers(request.Message) {
				c.dependent.advance(request.Received)
			}
		}
		return start(ctx, request)
	}
}

// dependsOnPeers reports whether a request belongs to a transaction or a share group.
func dependsOnPeers(request kmsg.Request) bool {
	switch r := request.(type) {
	case *kmsg.ProduceRequest:
		return r.TransactionID != nil
	case *kmsg.InitProducerIDRequest:
		return r.TransactionalID != nil
	case *kmsg.AddPartitionsToTxnRequest, *kmsg.AddOffsetsToTxnRequest, *kmsg.TxnOffsetCommitRequest, *kmsg.EndTxnRequest,
		*kmsg.ShareFetchRequest, *kmsg.ShareGroupHeartbeatRequest:
		return true
	default:
		return false
	}
}

func (c *clientActivity) record(at time.Time) {
	interval := c.last.advance(at)
	if interval < requestResolution {
		return
	}
	valid := minEvidence
	if interval < maxEvidence {
		valid = min(max(2*interval, minEvidence), maxEvidence)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if until := at.Add(valid); until.After(c.until) {
		c.until = until
	}
}

func (c *clientActivity) needPeers() bool { return time.Since(c.dependent.load()) < dependenceTime }

func (c *clientActivity) recent() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Now().Before(c.until)
}

// timestamp is the latest of many times, to requestResolution.
type timestamp struct{ at atomic.Pointer[time.Time] }

func (t *timestamp) advance(to time.Time) (by time.Duration) {
	by = to.Sub(t.load())
	if by >= requestResolution {
		t.at.Store(new(to))
	}
	return by
}

func (t *timestamp) load() time.Time {
	if at := t.at.Load(); at != nil {
		return *at
	}
	return time.Time{}
}
