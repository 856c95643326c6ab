package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// maxClaimChecks bounds the threads that a hung cluster directory can block.
	maxClaimChecks = 8
	// termPoll is how soon a request whose claim check hangs notices the end of the term.
	termPoll = 100 * time.Millisecond
)

// incumbency says whether this broker may answer a request as the active controller.
//
// A controller learns of its successor only at its next claim check. Its writes are fenced, but a
// response without a write, such as TOPIC_ALREADY_EXISTS or "no ACL matches", would come from old
// metadata. So each request checks the claim first.
type incumbency struct {
	elected    func() bool
	checkClaim func() error
	permits    chan struct{}
}

func newIncumbency(elected func() bool, checkClaim func() error) incumbency {
	return incumbency{elected: elected, checkClaim: checkClaim, permits: make(chan struct{}, maxClaimChecks)}
}

// isActive reports whether this broker is elected and has not lost its claim. A check that fails
// for another reason says nothing about a successor, and leaves the error to the request's own
// write.
func (i incumbency) isActive(ctx context.Context) bool {
	if !i.elected() {
		return false
	}
	err := vfs.BoundedCall{Slots: i.permits, OverdueAfter: termPoll, Overdue: i.awaitCheck}.Run(ctx, i.checkClaim)
	return !errors.Is(err, clusterdir.ErrFenced) && !errors.Is(err, clusterdir.ErrNotClaimed) && i.elected()
}

func (i incumbency) awaitCheck() (again time.Duration, err error) {
	if !i.elected() {
		return 0, clusterdir.ErrNotClaimed
	}
	return termPoll, nil
}
