package api

// A leader learns that it was replaced only at its next claim check. Until then its log lacks what
// the successor has acknowledged, and an answer from that log can make a client reset its position,
// give up a batch, or conclude that something does not exist.
//
// So an answer about a partition waits for a claim check that began after its request arrived,
// unless isHarmless lists it. Handlers get that from asLeader. Produce and the fetches have their
// own rules for success. Produce passes its errors to confirmRefusals, and the fetches use
// longPoll.confirm. DESIGN.md lists the answers.

import (
	"cmp"
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/worktime"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// isHarmless reports whether a replaced leader may send an error: it says nothing about the log,
// and a client only repeats its request. Kafka's flag "retriable" does not tell that, because
// CORRUPT_MESSAGE and UNKNOWN_TOPIC_OR_PARTITION have it too.
func isHarmless(err error) bool {
	switch codeOf(err) {
	case kerr.NotLeaderForPartition.Code, kerr.KafkaStorageError.Code, kerr.RequestTimedOut.Code,
		kerr.NotEnoughReplicas.Code, kerr.ConcurrentTransactions.Code:
		return true
	}
	return false
}

// isRefusal reports whether err is an error that only the current leader may send.
func isRefusal(err error) bool { return err != nil && !isHarmless(err) }

// asLeader calls answer with a partition that this broker leads. It returns the result, also nil,
// only after a claim check, so the caller must discard what answer has found if there is an error.
func (h *Handlers) asLeader(
	ctx context.Context, r *protocol.Request, topic *catalog.Topic, index int32, answer func(*storage.Partition) error,
) error {
	p, err := h.awaitPartition(ctx, r, topic, index)
	if err != nil {
		return err
	}
	err = answer(p)
	if isHarmless(err) {
		return err
	}
	return cmp.Or(p.Confirm(ctx, r.Received), err)
}

// claimCheck is given a partition and its error in a response, which may be nil. A result other
// than nil replaces the partition's answer.
type claimCheck func(log *storage.Partition, answer error) error

// claimsFunc calls check for each partition of a response whose log was found.
type claimsFunc func(check claimCheck)

// confirmRefusals checks the claims of the refused partitions concurrently. A partition whose check
// outlasts the deadline gets NOT_LEADER_OR_FOLLOWER.
func confirmRefusals(ctx context.Context, arrived, deadline time.Time, claims claimsFunc) {
	refuses := false
	claims(func(log *storage.Partition, answer error) error {
		if isRefusal(answer) {
			refuses = true
			_ = log.Confirm(endedContext(ctx), arrived) // The second round gets the result.
		}
		return nil
	})
	if !refuses {
		return
	}
	defer worktime.Pause(ctx)()
	limited, cancel := context.WithDeadlineCause(ctx, deadline, kerr.NotLeaderForPartition)
	defer cancel()
	claims(func(log *storage.Partition, answer error) error {
		if !isRefusal(answer) {
			return nil
		}
		return log.Confirm(limited, arrived)
	})
}

// endedContext makes Confirm start a claim check without waiting for it. For several partitions,
// the caller starts all checks first, so that they run concurrently, and then waits for each.
func endedContext(ctx context.Context) context.Context {
	ended, cancel := context.WithCancel(ctx)
	cancel()
	return ended
}
