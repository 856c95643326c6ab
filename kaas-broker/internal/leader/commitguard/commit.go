package commitguard

// A commit is decided only after one round of questions in which the leader of every partition of
// the transaction has said that it knows of no damage. Silence is no such answer, and neither is that
// of a broker which has given the partition away or is still taking it over.
//
// Until then the request is held, because KafkaJS does not repeat an EndTxn after an error. The
// transaction's timeout ends the wait.

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peercall"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/dataplane"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/lastrelease"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// A round ends early at first, so that a frozen leader does not hide its successor. Later rounds
	// give a slow leader more time.
	firstRoundTimeout = time.Second
	maxRoundTimeout   = 5 * time.Second

	firstRoundBackoff = 10 * time.Millisecond
	maxRoundBackoff   = 200 * time.Millisecond
)

// verdict is what a broker knows of a transaction's records in some partitions.
type verdict string

const (
	unknown verdict = ""
	intact  verdict = "intact"
	damaged verdict = "damaged"
)

// combine returns the verdict on the partitions of both.
func (v verdict) combine(other verdict) verdict {
	switch {
	case v == damaged || other == damaged:
		return damaged
	case v == intact && other == intact:
		return intact
	}
	return unknown
}

// errDamaged is retriable, because the repair may find that the transaction has lost nothing.
var errDamaged = fmt.Errorf("%w: a partition of the transaction is damaged", coordinator.ErrConcurrentTransactions)

// CheckCommit returns nil when the producer's open transaction may commit, or if it has none. It
// fails if the transaction may have records with known damage, if this broker is not its
// coordinator, and when ctx ends.
func (g Guard) CheckCommit(ctx context.Context, id string, p coordinator.Producer) error {
	timeout := retry.Backoff{Initial: firstRoundTimeout, Max: maxRoundTimeout}
	backoff := retry.Backoff{Initial: firstRoundBackoff, Max: maxRoundBackoff}
	for {
		t, open, err := g.Local.Groups.OpenTransaction(id)
		if err != nil || !open || t.Producer != p {
			return err
		}
		switch g.askLeaders(ctx, timeout.Next(), request[int64]{participants(t, g.Slots), p.ID}) {
		case intact:
			return nil
		case damaged:
			return errDamaged
		case unknown:
		}
		if err := retry.Sleep(ctx, backoff.Next()); err != nil {
			return err
		}
	}
}

// askLeaders makes one round. The query is a producer id.
func (g Guard) askLeaders(ctx context.Context, timeout time.Duration, r request[int64]) verdict {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if slices.ContainsFunc(r.Keys, g.lacksTopic) {
		// A deleted topic has no leader to ask, but this broker may only be behind.
		if g.Refresh(ctx) != nil {
			return unknown
		}
		r.Keys = slices.DeleteFunc(r.Keys, g.lacksTopic)
	}
	all := intact
	for _, a := range ask(ctx, g, verdictMethod, r, answerVerdict) {
		if errors.Is(a.Err, peercall.ErrNotServed) {
			a.Value = g.askLastRelease(ctx, a.address, lastrelease.CheckRequest{Keys: a.keys, ProducerID: r.Query})
		}
		all = all.combine(a.Value)
	}
	return all
}

func (g Guard) lacksTopic(k assignment.Key) bool {
	_, known := g.Catalog.Snapshot().ByID(k.Topic)
	return !known && !k.IsSlot()
}

// answerVerdict takes a producer id. It visits every partition, so that their takeovers all get
// priority at once.
func answerVerdict(ctx context.Context, local *dataplane.Plane, r request[int64]) verdict {
	all := intact
	for _, k := range r.Keys {
		replayed := !k.IsSlot() || slices.Contains(local.Groups.ServedSlots(), int(k.Partition))
		switch {
		case replayed && local.Partitions.TransactionIntact(ctx, k, r.Query):
		case isDamaged(local, k, r.Query):
			return damaged
		default:
			all = unknown
		}
	}
	return all
}

func isDamaged(local *dataplane.Plane, k assignment.Key, producerID int64) bool {
	if k.IsSlot() {
		return isDamagedSlot(local, k)
	}
	return local.Partitions.TransactionDamaged(k, producerID)
}

func (g Guard) askLastRelease(ctx context.Context, address string, r lastrelease.CheckRequest) verdict {
	switch found, known := lastrelease.AskLeader(ctx, g.Peers, address, r); {
	case !known:
		return unknown
	case found:
		return damaged
	}
	return intact
}
