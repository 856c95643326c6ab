package api

import (
	"context"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-protocol"
)

const (
	// maxAnswer bounds one response about groups, offsets, transactions or producers, in bytes. A
	// few bytes asked stand for megabytes each, and may be the same again and again: 40 KB of
	// questions had 4 GB of answers. Kafka has no bound but what its memory, or an answer of 2 GiB,
	// does not hold.
	maxAnswer = 64 << 20
	// freeAnswer is what an answer takes without being counted. Nearly all are smaller.
	freeAnswer = 1 << 20
	// rowBytes is about what a row takes beside its texts; on its way it is there twice, as a
	// message and encoded.
	rowBytes = 64
)

// errAnswerTooLarge rejects entries that exceed the response budget: the client must request fewer.
var errAnswerTooLarge = refuse(kerr.InvalidRequest, "the response would exceed %d bytes; ask for less in each request", maxAnswer)

// countAnswer waits until a response of about this size fits into the shared memory budget.
// Otherwise concurrent requests, each within its own limit, could exhaust the memory. The error,
// that of Charge, ends the connection.
func countAnswer(ctx context.Context, r *protocol.Request, bytes int) error {
	if bytes < freeAnswer {
		return nil
	}
	return r.Charge(ctx, 2*int64(bytes))
}

// responseBudget bounds a response whose size is only known while it is built. It is safe for
// concurrent use.
type responseBudget struct {
	request *protocol.Request
	mutex   sync.Mutex
	taken   int // bytes
	counted int // bytes that were
}

func budgetFor(r *protocol.Request) *responseBudget { return &responseBudget{request: r} }

// left returns an error once the budget is used up, so that further entries are not looked up.
func (a *responseBudget) left() error {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	return a.bounded()
}

// take charges a number of bytes to the budget. An entry that does not fit exhausts it, so that
// later ones are not looked up in vain. The first always fits, since a client that asks for it
// alone cannot ask for less. An answer that turns out to be large counts as the largest until fit:
// if it counted as it grew, all of them would have a part and wait for the rest. The error is
// errAnswerTooLarge, or that of Charge.
func (a *responseBudget) take(ctx context.Context, bytes int) error {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	first := a.taken == 0
	a.taken += bytes
	if err := a.bounded(); err != nil && !first {
		return err
	}
	if a.counted > 0 || a.taken < freeAnswer {
		return nil
	}
	most := max(maxAnswer, a.taken)
	if err := countAnswer(ctx, a.request, most); err != nil {
		return err
	}
	a.counted = most
	return nil
}

// fit gives back what the answer has not needed, when it has been made.
func (a *responseBudget) fit() {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	a.request.Refund(2 * int64(max(a.counted-a.taken, 0)))
}

func (a *responseBudget) bounded() error {
	if a.taken >= maxAnswer {
		return errAnswerTooLarge
	}
	return nil
}
