package api

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// requestDeadline is how long the client of an admin request waits for its answer. What was begun
// in time is finished, also when it takes longer or when the client leaves: half a change would
// surprise more than a late one. What was not begun by then is not done at all.
type requestDeadline struct{ until time.Time }

// deadlineOf begins with the arrival of the request, not with its turn.
func deadlineOf(r *protocol.Request, timeoutMillis int32) requestDeadline {
	return requestDeadline{until: r.Received.Add(time.Duration(timeoutMillis) * time.Millisecond)}
}

// errTooLate answers what was not begun in time.
var errTooLate = refuse(kerr.RequestTimedOut, "the request's timeout has passed before its turn; nothing was changed")

// change executes one change, unless the client no longer waits for it. The change's context ends
// when the client's time is up; what was begun by then is finished all the same. A time of zero or
// less is over at once. The error says that nothing was begun.
func (p requestDeadline) change(ctx context.Context, do func(ctx context.Context)) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if !time.Now().Before(p.until) {
		return errTooLate
	}
	turn, end := context.WithDeadline(ctx, p.until)
	defer end()
	do(turn)
	return nil
}

// timely is the error of a change, in the client's words when its time was up before its turn.
func timely(ctx context.Context, err error) error {
	if (errors.Is(err, assignment.ErrNotBegun) || errors.Is(err, metastore.ErrNoController)) && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return errTooLate
	}
	return err
}
