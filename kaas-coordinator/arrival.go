package coordinator

import (
	"context"
	"time"
)

type arrivalKey struct{}

// WithArrival tells the coordinator when a client's request arrived. A call that only reads waits
// for a claim check that began after that time, and otherwise for one that began after the call. So
// a request that names many groups or transactional ids needs one check for each slot, instead of
// one for each id.
//
// The time must not be earlier than the request: an older check would let a replaced coordinator answer.
func WithArrival(ctx context.Context, arrived time.Time) context.Context {
	return context.WithValue(ctx, arrivalKey{}, arrived)
}

// arrivalOf returns the time of WithArrival, or the present.
func arrivalOf(ctx context.Context) time.Time {
	if arrived, _ := ctx.Value(arrivalKey{}).(time.Time); !arrived.IsZero() {
		return arrived
	}
	return time.Now()
}
