package recovery

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// longListing is the number of files from which a listing is worth waiting to avoid.
	longListing  = 1500
	maxFenceWait = 100 * time.Millisecond
	fenceRecheck = 2 * time.Millisecond
)

// awaitJournalFence can save a large directory the listing of listAfterFence. After a failure, the
// takeovers of smaller partitions reach the old leader's journal first, and a listing that begins
// after their fence needs no repetition. It waits no longer than the first listing and the claim
// took.
func (t *Takeover) awaitJournalFence(ctx context.Context) error {
	if t.journals == nil || t.Claim.ListedFiles() < longListing {
		return nil
	}
	limit := min(time.Since(t.began), maxFenceWait)
	if err := t.Claim.FencePredecessor(); err != nil {
		return err
	}
	for end := time.Now().Add(limit); len(t.journals.fencedJournals()) == 0 && time.Now().Before(end); {
		if err := retry.Sleep(ctx, fenceRecheck); err != nil {
			return err
		}
	}
	return nil
}
