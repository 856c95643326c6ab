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
	"maps"
	"slices"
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

// leaderQuery is what a request wants from one partition.
type leaderQuery struct {
	topic *catalog.Topic
	index int32
	// answer is called if this broker leads the partition.
	answer func(context.Context, *storage.Partition) error
	// reply gets the outcome, once. With an error, it must discard what answer has found.
	reply func(error)
}

// asLeader answers all queries of a request, concurrently, and returns when each has its reply.
// Partitions that are not bound to a journal each need their own claim check, so a volume gets as many
// queries at a time as it runs file calls. A volume that hangs does not delay the others.
func (h *Handlers) asLeader(ctx context.Context, r *protocol.Request, queries []leaderQuery) {
	byVolume := map[string][]*leaderQuery{}
	for i := range queries {
		query := &queries[i]
		if !query.topic.HasPartition(query.index) {
			h.runQuery(ctx, r, query)
			continue
		}
		volume := query.topic.Location(query.index).Volume
		byVolume[volume] = append(byVolume[volume], query)
	}
	queues := slices.Collect(maps.Values(byVolume))
	inParallel(len(queues), len(queues), func(volume int) {
		queue := queues[volume]
		inParallel(parallelPerVolume, len(queue), func(i int) { h.runQuery(ctx, r, queue[i]) })
	})
}

// runQuery replies after a claim check, also with nil, unless the error is harmless.
func (h *Handlers) runQuery(ctx context.Context, r *protocol.Request, query *leaderQuery) {
	p, err := h.awaitPartition(ctx, r, query.topic, query.index)
	if err != nil {
		query.reply(err)
		return
	}
	err = query.answer(ctx, p)
	if !isHarmless(err) {
		err = cmp.Or(p.Confirm(ctx, r.Received), err)
	}
	query.reply(err)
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
