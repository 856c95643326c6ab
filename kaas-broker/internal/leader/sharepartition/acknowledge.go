package sharepartition

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/deadletter"
)

// Why acknowledgements fail. Each stands for one Kafka error code.
var (
	// ErrInvalidBatch is INVALID_REQUEST (42).
	ErrInvalidBatch = errors.New("acknowledgement batch is not valid")
	// ErrRecordState is INVALID_RECORD_STATE (121).
	ErrRecordState = errors.New("record cannot be acknowledged")
	// ErrUnloaded is NOT_LEADER_OR_FOLLOWER (6). The acknowledgements may have been stored.
	ErrUnloaded = errors.New("share-partition was reset, or has a new leader")
)

// The acknowledge types of the protocol.
const (
	Gap int8 = iota
	Accept
	Release
	Reject
	Renew // KIP-1222
)

// Batch acknowledges the offsets from First to Last, with one type for all or one for each.
type Batch struct {
	First, Last int64
	Types       []int8
}

// Validate checks the form of a partition's batches. renews is the request's IsRenewAck.
func Validate(batches []Batch, renews bool) error {
	previous := int64(-1)
	for _, b := range batches {
		switch count := int64(len(b.Types)); {
		case b.First <= previous || b.Last < b.First:
			return fmt.Errorf("%w: offsets must ascend and must not overlap", ErrInvalidBatch)
		case count != 1 && count-1 != b.Last-b.First:
			return fmt.Errorf("%w: it needs one acknowledge type, or one for each offset", ErrInvalidBatch)
		case slices.Min(b.Types) < Gap || slices.Max(b.Types) > Renew:
			return fmt.Errorf("%w: unknown acknowledge type", ErrInvalidBatch)
		case !renews && b.renews():
			return fmt.Errorf("%w: a renewal needs version 2 and IsRenewAck", ErrInvalidBatch)
		}
		previous = b.Last
	}
	return nil
}

func (b Batch) renews() bool { return slices.Contains(b.Types, Renew) }

// locksDropped names the causes of a lost lock that leave no trace in a share-partition.
const locksDropped = "the locks were dropped by a change of the leader or a reset of the group's offsets"

// acknowledge applies all of the batches or none. Finished and waiting records are ignored, because
// clients repeat acknowledgements that have timed out. renewed has the member, and the expiry of a
// renewal.
func (r *ranges) acknowledge(batches []Batch, renewed lock, by rules) (t tally, err error) {
	if last := batches[len(batches)-1].Last; last >= r.end {
		err = ErrInvalidBatch
		if r.unfinished == 0 { // as in Kafka
			err = ErrRecordState
		}
		return t, fmt.Errorf("%w: offset %d was never acquired, or %s", err, last, locksDropped)
	}
	next := r.rewrite(func(s *span) bool {
		for len(batches) > 0 && batches[0].Last < s.First {
			batches = batches[1:]
		}
		if err != nil || len(batches) == 0 || s.waiting() || !s.clip(batches[0].First, batches[0].Last) {
			return true
		}
		if s.member != renewed.member {
			err = fmt.Errorf("%w: the member does not hold offset %d: it never acquired it, has released it, its lock has expired, or %s",
				ErrRecordState, s.First, locksDropped)
		}
		types := batches[0].Types
		if len(types) > 1 {
			types, s.Last = types[s.First-batches[0].First:], s.First
		}
		switch types[0] {
		case Accept:
			t.records[accepted] += length(s.Range)
		case Reject:
			t.records[rejected] += length(s.Range)
			return s.giveUp(deadletter.Rejected, by)
		case Release:
			return s.release(released, by, &t)
		case Renew:
			s.lock = renewed
			return true
		}
		return false
	})
	if err != nil {
		return tally{}, err
	}
	*r = next
	return t, nil
}

// Acknowledge applies a member's batches, all or none. There must be at least one, and they must
// have passed Validate. Success may be reported to the client only after Ticket.Wait.
func (m *Manager) Acknowledge(of Source, member string, batches []Batch) (Ticket, error) {
	if err := of.Log.Err(); err != nil {
		return Ticket{}, err
	}
	settings := m.options.Settings(of.Group)
	if !settings.RenewEnabled && slices.ContainsFunc(batches, Batch.renews) {
		return Ticket{}, fmt.Errorf("%w: the group has share.renew.acknowledge.enable=false", ErrRecordState)
	}
	p := m.find(of)
	if p == nil || p.source.Log != of.Log {
		return Ticket{}, fmt.Errorf("%w: the group holds no locks here: it has acquired nothing, they have expired, or %s", ErrRecordState, locksDropped)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.used = time.Now()
	// Unless the partition is loaded, its ranges are empty and refuse every offset.
	t, err := p.ranges.acknowledge(batches, lock{member, p.used.Add(settings.LockDuration)}, rulesOf(settings))
	if err != nil {
		return Ticket{}, err
	}
	p.changedLocked(t)
	p.storeLocked()
	return Ticket{p, m.Mark()}, nil
}
