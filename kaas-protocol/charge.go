package protocol

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec"
)

const (
	// connectionReserve is the memory that each connection has for its own requests, so that small
	// ones never queue behind large ones. It holds a Java producer's default batch.
	connectionReserve = 32 << 10
	// rowMemory is the most that a row takes: decoded, in its handler, and in the response.
	rowMemory = 1 << 10
	// textCopies is how often a request's text is in memory beside its frame: decoded, and in a
	// response, whose buffer grows by copying.
	textCopies = 4
	// responseDivisor is the part of Limits.TotalPlainBytes that is set aside for responses.
	responseDivisor = 5
	// chargeTimeout is the default request.timeout.ms of clients.
	chargeTimeout = 30 * time.Second
)

// ErrNoRoom means that a request or its response did not get its memory.
var ErrNoRoom = errors.New("not enough memory for this request or its response")

// charge is the memory of one request, from its first byte until its response has been sent. It
// comes from the first of these that has it:
//
//   - the reserve of its connection;
//   - for a response, the memory that is set aside for responses, which has no queue: a request that
//     has begun should not wait behind those that have not;
//   - the budget of its kind. Requests without records have their own, because they may stay for as
//     long as their clients like, and must not keep producers out.
type charge struct {
	connection *connection
	budget     *budget

	reserved, response, budgeted int64 // bytes from each of the three
}

func (c *connection) newCharge(key int16) charge {
	if key == keyProduce {
		return charge{connection: c, budget: c.server.records}
	}
	return charge{connection: c, budget: c.server.plain}
}

func (h *charge) total() int64 { return h.reserved + h.response + h.budgeted }

// left is how many more bytes the request may ever get.
func (h *charge) left() int64 {
	limits := &h.connection.server.limits
	return limits.TotalInFlightBytes + limits.TotalPlainBytes - h.total()
}

// checkFits refuses at once what no wait would provide.
func (h *charge) checkFits(more int64) error {
	if more <= h.left() {
		return nil
	}
	return fmt.Errorf("%w: it needs %d MiB, and the limit is %d MiB", ErrNoRoom, (h.total()+more)>>20, (h.total()+h.left())>>20)
}

func (h *charge) tryReserve(bytes int64) bool {
	if !h.connection.pipeline.takeReserve(bytes) {
		return false
	}
	h.reserved += bytes
	return true
}

// grow waits on the reader for more memory. It leaves the queue when earlier requests of the connection
// have freed enough of the reserve. draining, which may be nil, ends the wait.
func (h *charge) grow(ctx context.Context, bytes int64, mayOvertake bool, draining <-chan struct{}) error {
	if h.tryReserve(bytes) {
		return nil
	}
	c, interval := h.connection, lookInterval
	if h.budgeted == 0 {
		// Thousands may wait, and should not wake together. One that has left meanwhile keeps nobody out.
		interval = 5*interval + rand.N(5*interval)
	}
	waiter := h.budget.reserve(h.budgeted, bytes, mayOvertake)
	for waiter != nil && !waiter.isGranted() {
		err := c.watchEither(ctx, waiter.granted, c.pipeline.changed, draining, interval)
		if err != nil {
			h.budget.cancel(waiter)
			return err
		}
		if !waiter.isGranted() && h.tryReserve(bytes) {
			h.budget.cancel(waiter)
			return nil
		}
	}
	h.budgeted += bytes
	return nil
}

// weightOf is what a request takes beside its frame, once it is decoded and answered.
func weightOf(size codec.RequestSize) int64 {
	return int64(size.Rows)*rowMemory + int64(size.TextBytes)*textCopies
}

// growWeight is grow for a request that has arrived whole.
func (h *charge) growWeight(ctx context.Context, bytes int64) error {
	// A large batch has just queued for its frame, and need not do so again for a few rows.
	if bytes <= h.budgeted/overtakeDivisor {
		h.budget.take(bytes)
		h.budgeted += bytes
		return nil
	}
	return h.grow(ctx, bytes, h.budget == h.connection.server.records, nil)
}

// growResponse waits on the writer for more memory, without a turn.
func (h *charge) growResponse(ctx context.Context, bytes int64) error {
	if h.tryReserve(bytes) {
		return nil
	}
	if err := h.checkFits(bytes); err != nil {
		return err
	}
	if h.connection.server.responses.try(bytes) {
		h.response += bytes
		return nil
	}
	if waiter := h.budget.reserve(h.budgeted, bytes, false); waiter != nil {
		defer Pause(ctx)()
		waiting, cancel := context.WithTimeoutCause(ctx, chargeTimeout, ErrNoRoom)
		defer cancel()
		select {
		case <-waiter.granted:
		case <-waiting.Done():
			h.budget.cancel(waiter)
			return context.Cause(waiting)
		}
	}
	h.budgeted += bytes
	return nil
}

// tryBudget takes memory that the request can do without, if it is free.
func (h *charge) tryBudget(bytes int64) bool {
	if !h.budget.try(bytes) {
		return false
	}
	h.budgeted += bytes
	return true
}

// cover accounts for an encoded response, whether or not its handler has charged it. It cannot wait,
// because any number of connections would then hold such responses.
func (h *charge) cover(encoded int64) error {
	// The message is in memory too, but that estimate alone is no reason to drop a response.
	if h.tryCover(2*encoded) || h.tryCover(encoded) {
		return nil
	}
	return fmt.Errorf("%w: %d bytes, while clients have not read their earlier ones", ErrNoRoom, encoded)
}

func (h *charge) tryCover(bytes int64) bool {
	more := bytes - h.total()
	if more <= 0 || h.tryReserve(more) || h.tryBudget(more) {
		return true
	}
	if !h.connection.server.responses.overdraw(more) {
		return false
	}
	h.response += more
	return true
}

// shrink gives bytes back, those that others may wait for first.
func (h *charge) shrink(bytes int64) {
	budgeted := min(bytes, h.budgeted)
	response := min(bytes-budgeted, h.response)
	reserved := min(bytes-budgeted-response, h.reserved)
	h.budgeted -= budgeted
	h.response -= response
	h.reserved -= reserved
	h.budget.release(budgeted)
	h.connection.server.responses.release(response)
	h.connection.pipeline.returnReserve(reserved)
}

func (h *charge) release() { h.shrink(h.total()) }

// pace is nil for a response that holds nothing for which others may wait.
func (h *charge) pace() *pace {
	var held []*budget
	if h.response > 0 {
		held = append(held, h.connection.server.responses)
	}
	if h.budgeted > 0 {
		held = append(held, h.budget)
	}
	if held == nil {
		return nil
	}
	return &pace{budgets: held}
}
