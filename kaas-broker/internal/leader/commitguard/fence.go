package commitguard

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/dataplane"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// fenceTimeout covers the takeover of a coordinator partition.
	fenceTimeout = 5 * time.Second
	fenceBackoff = 200 * time.Millisecond
)

// fenceQuery selects the transactions with the damaged partition: all, or those of some producers.
type fenceQuery struct {
	Damaged   assignment.Key `json:"damaged"`
	Slots     int            `json:"slots"`
	All       bool           `json:"all"`
	Producers []int64        `json:"producers"`
	DryRun    bool           `json:"dryRun"`
}

type fenceResponse = partial[adminapi.UnfinishedTransaction]

// Fence aborts the open transactions that a planned repair may break, and returns them with those
// that are decided already. It fails if a coordinator cannot do that. A dry run only lists them.
func (g Guard) Fence(ctx context.Context, k assignment.Key, plan storage.Repair, dryRun bool) (found []adminapi.UnfinishedTransaction, _ error) {
	r := request[fenceQuery]{Query: fenceQuery{
		Damaged: k, Slots: g.Slots, DryRun: dryRun,
		All: losesRecords(plan) && !plan.IncompleteKnown, Producers: slices.Clone(plan.Incomplete),
	}}
	for _, t := range plan.Aborted {
		r.Query.Producers = append(r.Query.Producers, t.ProducerID)
	}
	if k.IsSlot() { // its batches name no producers
		r.Query.All = losesRecords(plan) && !slices.Contains(g.Local.Groups.ServedSlots(), int(k.Partition))
	}
	if !r.Query.All && len(r.Query.Producers) == 0 {
		return nil, nil
	}
	r.Keys = slices.DeleteFunc(g.slots(), func(other assignment.Key) bool { return other == k })
	ctx, cancel := context.WithTimeout(ctx, fenceTimeout)
	defer cancel()
	for {
		more, err := gather(ask(ctx, g, fenceMethod, r, answerFence))
		found = append(found, more...)
		if err == nil || dryRun {
			// A retry finds a transaction again, and only the first entry says that it was fenced.
			slices.SortStableFunc(found, func(a, b adminapi.UnfinishedTransaction) int { return cmp.Compare(a.ID, b.ID) })
			return slices.CompactFunc(found, func(a, b adminapi.UnfinishedTransaction) bool { return a.ID == b.ID }), nil
		}
		if retry.Sleep(ctx, fenceBackoff) != nil {
			return nil, fmt.Errorf("%w: the repair must first abort the transactions that lose records: %s", group.ErrNotAvailable, err.Error())
		}
	}
}

func losesRecords(plan storage.Repair) bool { return plan.EndUnknown || len(plan.Lost) > 0 }

// answerFence skips damaged slots, or two of them would prevent each other's repair.
func answerFence(ctx context.Context, local *dataplane.Plane, r request[fenceQuery]) (response fenceResponse) {
	q := r.Query
	if q.Slots < 1 {
		return fenceResponse{Error: "the request has no number of coordinator partitions"}
	}
	choose := func(id string, t txn.Transaction) bool {
		if !q.All && !slices.Contains(q.Producers, t.Producer.ID) || !slices.Contains(participants(t, q.Slots), q.Damaged) {
			return false
		}
		fenced := !q.DryRun && t.State == txn.Ongoing
		response.Found = append(response.Found, adminapi.UnfinishedTransaction{ID: id, ProducerID: t.Producer.ID, Committed: t.Commits(), Fenced: fenced})
		return fenced
	}
	for _, k := range r.Keys {
		if err := local.Groups.FenceTransactions(ctx, int(k.Partition), choose); err != nil && !isDamagedSlot(local, k) {
			response.Error = fmt.Sprintf("coordinator partition %d: %v", k.Partition, err)
		}
	}
	return response
}
