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
	// rowBytes is about what a row takes beside its texts.
	rowBytes = 64
	// answerCopies is how often a response is in memory: as a message, and encoded.
	answerCopies = 2
	// answerGrowth is how many times its present size a growing response reserves, so that it waits
	// for memory only a few times.
	answerGrowth = 4
)

// countAnswer waits until a response of about this size fits into the shared memory budget.
// Otherwise concurrent requests, each within its own limit, could exhaust the memory. The error,
// that of Charge, ends the connection.
func countAnswer(ctx context.Context, r *protocol.Request, bytes int) error {
	return r.Charge(ctx, answerCopies*int64(bytes))
}

// responseBudget bounds a response whose size is only known while it is built. It is safe for
// concurrent use.
type responseBudget struct {
	request *protocol.Request
	limit   int // bytes

	mutex   sync.Mutex
	taken   int // bytes
	counted int // bytes for which memory is reserved
}

func budgetFor(r *protocol.Request) *responseBudget {
	return &responseBudget{request: r, limit: int(min(maxAnswer, r.MaxCharge()/answerCopies))}
}

// left returns an error once the budget is used up, so that further entries are not looked up.
func (a *responseBudget) left() error {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	return a.bounded()
}

// take charges a number of bytes to the budget. An entry that does not fit exhausts it, so that
// later ones are not looked up in vain. The first may exceed maxAnswer, since a client that asks for it
// alone cannot ask for less. The error is a refusal, or that of Charge.
func (a *responseBudget) take(ctx context.Context, bytes int) error {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	first := a.taken == 0
	a.taken += bytes
	if err := a.bounded(); err != nil && !first {
		return err
	}
	if a.taken <= a.counted {
		return nil
	}
	wanted := a.taken
	if !first {
		wanted = min(answerGrowth*a.taken, a.limit)
	}
	if err := countAnswer(ctx, a.request, wanted-a.counted); err != nil {
		return err
	}
	a.counted = wanted
	return nil
}

// fit gives back what the answer has not needed, when it has been made.
func (a *responseBudget) fit() {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	a.request.Refund(answerCopies * int64(max(a.counted-a.taken, 0)))
}

func (a *responseBudget) bounded() error {
	if a.taken >= a.limit {
		return refuse(kerr.InvalidRequest, "the response would exceed %d bytes; ask for less in each request", a.limit)
	}
	return nil
}
