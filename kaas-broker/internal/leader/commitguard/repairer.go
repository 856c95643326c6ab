package commitguard

import (
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// lossCheckInterval is how often a broker looks for slots that have lost records. After a sweep
	// that is incomplete, the interval grows to maxSweepBackoff.
	lossCheckInterval = 5 * time.Second
	maxSweepBackoff   = 30 * time.Second
	sweepTimeout      = 30 * time.Second
)

// Repairer repairs the partitions of one broker, and ends the transactions that a coordinator
// partition's loss leaves hanging.
//
// That depends neither on the client nor on the broker that has repaired. The gap stays in the slot's
// log, and whichever broker serves the slot sweeps until one sweep has reached every partition.
type Repairer struct {
	Guard  Guard
	Logger zerolog.Logger

	slotRepairs atomic.Int32 // Run leaves the sweep to them, so that their reports have its result
}

// Repair is ownership.Manager.Repair, with what the coordinators know added to the report.
func (r *Repairer) Repair(ctx context.Context, k assignment.Key, dryRun bool) (adminapi.RepairReport, error) {
	if k.IsSlot() {
		r.slotRepairs.Add(1)
		defer r.slotRepairs.Add(-1)
	}
	report, err := r.Guard.Local.Partitions.Repair(ctx, k, dryRun)
	if err != nil {
		return report, err
	}
	ctx, cancel := context.WithTimeout(ctx, fenceTimeout)
	defer cancel()
	r.addTransactionalIDs(ctx, &report)
	if k.IsSlot() && report.Done && losesRecords(report.Repair) {
		r.addHanging(ctx, &report)
	}
	return report, nil
}

// addTransactionalIDs leaves out those whose coordinators do not answer.
func (r *Repairer) addTransactionalIDs(ctx context.Context, report *adminapi.RepairReport) {
	producerIDs := slices.Clone(report.Committed)
	for _, t := range report.Aborted {
		producerIDs = append(producerIDs, t.ProducerID)
	}
	found, _ := r.Guard.findProducers(ctx, producerIDs)
	report.TransactionalIDs = map[int64]string{}
	for producerID, p := range found {
		report.TransactionalIDs[producerID] = p.TransactionalID
	}
}

// addHanging retries until ctx ends, because the repaired slot has yet to be replayed.
func (r *Repairer) addHanging(ctx context.Context, report *adminapi.RepairReport) {
	for {
		aborted, err := r.sweep(ctx)
		report.Hanging = append(report.Hanging, aborted...)
		if err == nil {
			return
		}
		if retry.Sleep(ctx, fenceBackoff) != nil {
			report.SweepError = err.Error()
			return
		}
	}
}

// Run sweeps after each loss of a slot that this broker serves. It returns nil when ctx ends.
func (r *Repairer) Run(ctx context.Context) error {
	swept := map[int]int64{}
	for failures := 0; retry.Sleep(ctx, retry.Delay(lossCheckInterval, maxSweepBackoff, failures+1)) == nil; {
		losses := r.Guard.Local.Groups.Losses()
		maps.DeleteFunc(losses, func(slot int, end int64) bool { return swept[slot] == end })
		if len(losses) == 0 || r.slotRepairs.Load() > 0 {
			failures = 0
			continue
		}
		if _, err := r.sweep(ctx); err != nil {
			r.Logger.Warn().Err(err).Msg("the search for hanging transactions is incomplete, and will be repeated")
			failures++
			continue
		}
		maps.Copy(swept, losses)
	}
	return nil
}

func (r *Repairer) sweep(ctx context.Context) ([]adminapi.HangingTransaction, error) {
	ctx, cancel := context.WithTimeout(ctx, sweepTimeout)
	defer cancel()
	aborted, err := r.Guard.sweep(ctx)
	for _, t := range aborted {
		r.Logger.Warn().Str("topic", t.Topic).Int32("partition", t.Partition).Int64("first_offset", t.FirstOffset).
			Int64("producer_id", t.ProducerID).Str("transactional_id", t.ID).
			Msg("hanging transaction was aborted because a coordinator partition has lost records")
	}
	return aborted, err
}
