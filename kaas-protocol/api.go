package protocol

import (
	"context"
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-codec"
)

// API is the handler of one Kafka request key, for every version that is offered (see MaxVersion).
// The server advertises the configured APIs and its built-in ones: SaslHandshake (17), ApiVersions
// (18) and SaslAuthenticate (36).
type API struct {
	// Key is the Kafka API key.
	Key int16
	// Pipelined lets Start run while earlier pipelined requests of the same connection are
	// unanswered (Produce, Fetch). Any other request starts only when every earlier one has been
	// answered, as in Kafka.
	Pipelined bool
	// Grace keeps the context of the FinishFunc alive for this long after the connection has ended,
	// unless the server stops. It is for requests that change something: Kafka executes a request
	// that it has read, whether or not the client waits for the response.
	Grace time.Duration
	// Start begins the request.
	Start StartFunc
	// MaxVersion returns the highest version that is offered now, or a negative number while the
	// API is not offered. Versions above those of codec.Latest are never offered. nil offers the
	// versions of codec.Lookup, and is an error for a key that only codec.Latest has.
	//
	// It is called concurrently, for every request of the API and for ApiVersions, and must not
	// block. A request above the result closes its connection, even if the version was offered when
	// the connection was opened; clients then reconnect and negotiate again.
	MaxVersion func() int16
}

// StartFunc begins a request on the connection's reader goroutine, so nothing more is read from
// that connection while it runs. Do slow work and waiting in the function that it returns, which
// must not be nil.
//
// The context ends when the connection ends or the server stops.
type StartFunc func(ctx context.Context, r *Request) FinishFunc

// FinishFunc completes a request on the connection's writer goroutine, after every earlier response
// has been sent. It is called exactly once, even if the connection has ended. Its context is then
// already canceled (but see API.Grace), and the server releases the reply's sections and calls
// Reply.AwaitRecycle without sending anything. An error closes the connection, and is logged unless it is
// the context's.
type FinishFunc func(ctx context.Context) (Reply, error)

// Request is one decoded request.
type Request struct {
	// Header is the request header: key, version, correlation id, client id.
	Header codec.RequestHeader
	// Message is the decoded body. Its byte slices alias the frame and may be kept for as long as
	// needed, unless the handler itself returns the frame with Reply.Recycle or Reply.AwaitRecycle.
	Message kmsg.Request
	// Conn is the connection that the request came on.
	Conn *Conn
	// Received is when the whole frame had been read, before any wait for earlier requests.
	Received time.Time
	// Size is the frame's length in bytes, without the four bytes of its size prefix.
	Size int

	exchange *exchange // nil outside of a server
}

// Forget removes the request's frame and decoded message from the server's memory accounting before
// the response is ready. It is for requests that may wait indefinitely for other clients, such as
// JoinGroup and SyncGroup. The handler must then drop all references to Message's bytes, and limit
// what it keeps itself. Only a FinishFunc may call it, on its own goroutine.
func (r *Request) Forget() {
	r.Message = nil
	if x := r.exchange; x != nil {
		x.charged.release()
		x.frame = nil
	}
}

// Mute stops reading requests from the connection for d. It never shortens an earlier mute. The
// StartFunc of a pipelined API needs it, because more requests are read before Reply.Throttle is
// known.
func (r *Request) Mute(d time.Duration) {
	if x := r.exchange; x != nil && d > 0 {
		x.pipeline.mute(d)
	}
}

// Charge reserves memory for the response until it is sent, and waits up to 30 s for it. Call it
// before building a response that is larger than its request. A response that was not charged is
// dropped with its connection if other clients' unread responses leave no memory for it. Only a
// FinishFunc may call it, and not concurrently. On an error, ErrNoRoom or the context's cause,
// nothing is reserved.
func (r *Request) Charge(ctx context.Context, bytes int64) error {
	if r.exchange == nil {
		return nil
	}
	return r.exchange.charged.growResponse(ctx, bytes)
}

// MaxCharge is the most that Charge can still reserve for this request. It refuses more at once.
func (r *Request) MaxCharge() int64 {
	if r.exchange == nil {
		return math.MaxInt64
	}
	return r.exchange.charged.left()
}

// Refund releases bytes that Charge has reserved and the response does not need. Only a FinishFunc
// may call it, and not concurrently.
func (r *Request) Refund(bytes int64) {
	if r.exchange != nil && bytes > 0 {
		r.exchange.charged.shrink(bytes)
	}
}

// MemoryWanted is closed when other requests have waited a second for memory that this one holds. A
// long poll should then respond with what it has. It is nil for a request that keeps nobody out.
func (r *Request) MemoryWanted() <-chan struct{} {
	if r.exchange == nil || r.exchange.charged.budgeted == 0 {
		return nil
	}
	return r.exchange.charged.budget.whenWanted()
}

// maxQueueTime is the request timeout of the least tolerant clients. Most have three times as much.
const maxQueueTime = 10 * time.Second

// Overdue reports whether the request has queued for so long that its client is about to time out. A
// handler whose response may be empty, such as that of Fetch, should then skip its work. The
// connection's next request may queue twice as long, so that each client is served now and then. Only
// a FinishFunc may call it, once.
func (r *Request) Overdue() bool {
	if r.exchange == nil {
		return false
	}
	c, limit := r.exchange.charged.connection, maxQueueTime
	if c.wasOverdue {
		limit *= 2
	}
	c.wasOverdue = r.Queued() > limit
	return c.wasOverdue
}

// Queued is for how long the request has waited for the memory to decode it, and for its turns.
func (r *Request) Queued() time.Duration {
	if r.exchange == nil {
		return 0
	}
	return time.Duration(r.exchange.turn.waited.Load())
}
