package recovery

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// longListing is the number of files from which a takeover waits in order to save a listing.
	longListing = 1500
	// maxFenceWait bounds that wait, and fenceRecheck is the interval at which it polls.
	maxFenceWait = 100 * time.Millisecond
	fenceRecheck = 2 * time.Millisecond
)

// awaitJournalFence delays step 2 of Take in a large directory, in the hope of saving a listing.
// Only speed depends on it.
//
// A bound leader can acknowledge records in new segments until its journal is fenced. So a takeover
// lists the directory once more after that fence (listAfterFence), unless the fence came before the
// listing of step 2. After a broker's failure, the takeovers of its smaller partitions soon fence
// the same journal, so this one waits for them. It has not read the manifest that names the journal
// yet, so the fence of any journal ends the wait.
//
// A wait that is longer than a listing would save nothing. So it is limited to the time that
// claim.Make took, which includes a listing, and to maxFenceWait.
func (t *Takeover) awaitJournalFence(ctx context.Context) error {
	if t.journals == nil || t.Claim.ListedFiles() < longListing {
		return nil
	}
	limit := min(time.Since(t.began), maxFenceWait)
	// Only the listing of step 2 has to wait. The old leader's claim is removed now.
	if err := t.Claim.FencePredecessor(); err != nil {
		return err
	}
	end := time.Now().Add(limit)
	for len(t.journals.fencedJournals()) == 0 && time.Now().Before(end) {
		if err := retry.Sleep(ctx, fenceRecheck); err != nil {
			return err
		}
	}
	return nil
}
