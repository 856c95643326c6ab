package coordinator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
)

// FetchRequest asks for committed offsets of a group.
type FetchRequest struct {
	Partitions []offset.Partition // nil: all that have one
	// RequireStable refuses offsets that an open transaction may change (KIP-447).
	RequireStable bool
	// Member is the member that asks, with its epoch as the generation (v9). Only groups of the
	// consumer protocol check it. nil: an administrator.
	Member *group.Identity
}

// FetchedOffset is the committed offset of a partition; Offset is -1 when there is none.
type FetchedOffset struct {
	offset.Partition
	Offset      int64
	LeaderEpoch int32 // -1 for none
	Metadata    string
	Err         error // ErrUnstableOffset or nil
}

// Fetch is an OffsetFetch request for one group, in the order of the request, or sorted when all
// are asked for. A group that is not there has no offsets. Offsets that were committed to
// another topic of the same name are none. See BlockJoins for a topic that is being restored.
//
// Errors: ErrLoading, also when it is unknown whether a topic is gone, ErrNotCoordinator,
// group.ErrUnknownMember, group.ErrIllegalGeneration, consumer.ErrStaleEpoch, and ctx's.
func (c *Coordinator) Fetch(ctx context.Context, id string, r FetchRequest) ([]FetchedOffset, error) {
	for arrived := time.Now(); ; {
		fetched, hold, err := c.tryFetch(ctx, normal(id), r)
		if !errors.Is(err, errBlocked) || !hold.await(ctx, arrived) {
			return fetched, err
		}
	}
}

// tryFetch returns a hold with errBlocked.
func (c *Coordinator) tryFetch(ctx context.Context, id string, r FetchRequest) ([]FetchedOffset, *fetchHold, error) {
	var stored []found
	var hold *fetchHold
	var refusal error
	err := c.runAndAwaitCertain(ctx, id, func(led *leadership) {
		hold = led.holdOfFetch(id, r.Partitions)
		if e := led.groups[id]; hold != nil {
			refusal = errBlocked
		} else if e != nil && r.Member != nil {
			refusal = e.checkFetch(*r.Member)
		}
		if refusal == nil {
			stored = c.fetch(led, id, r)
		}
	})
	if err = cmp.Or(err, refusal); err != nil {
		return nil, hold, err
	}
	fetched, err := c.resolve(ctx, stored, r.Partitions == nil)
	return fetched, nil, err
}

// found is what is stored for a partition.
type found struct {
	FetchedOffset      // for the topic id that this process knows by the name
	exists        bool // that id has an offset
	// candidates are the answers for other ids, one of which may have the name by now.
	candidates []candidate
}

type candidate struct {
	FetchedOffset
	topicID uuid.UUID
}

func (c *Coordinator) fetch(led *leadership, id string, r FetchRequest) []found {
	partitions, offsets := r.Partitions, offset.New()
	if e := led.groups[id]; e != nil {
		offsets = e.offsets
	}
	if partitions == nil {
		partitions = offsets.Partitions()
	}
	fetched := make([]found, len(partitions))
	for i, at := range partitions {
		fetched[i] = c.look(offsets, at, r.RequireStable)
	}
	return fetched
}

func noOffset(at offset.Partition, err error) FetchedOffset {
	return FetchedOffset{Partition: at, Offset: -1, LeaderEpoch: -1, Err: err}
}

func fetchedOffset(at offset.Partition, c offset.Committed) FetchedOffset {
	return FetchedOffset{Partition: at, Offset: c.Offset, LeaderEpoch: c.LeaderEpoch, Metadata: c.Metadata}
}

func (c *Coordinator) look(offsets *offset.Offsets, at offset.Partition, stable bool) found {
	id, known := c.topicID(at.Topic)
	f := found{FetchedOffset: noOffset(at, nil)}
	consider := func(other uuid.UUID, answer FetchedOffset) {
		if c.options.TopicGone != nil && other != uuid.Nil && (other != id || !known) {
			f.candidates = append(f.candidates, candidate{answer, other})
		}
	}
	if stable {
		if _, staged := offsets.GetStaged(at, id); staged && known {
			return found{FetchedOffset: noOffset(at, ErrUnstableOffset), exists: true}
		}
		for _, staged := range offsets.StagedVersions(at) {
			consider(staged.TopicID, noOffset(at, ErrUnstableOffset))
		}
	}
	if own, exists := offsets.Get(at, id); exists && known {
		f.FetchedOffset, f.exists = fetchedOffset(at, own), true
		if latest, _ := offsets.Get(at, uuid.Nil); latest.TopicID == own.TopicID {
			return f
		}
	}
	for _, other := range offsets.Versions(at) {
		consider(other.TopicID, fetchedOffset(at, other))
	}
	return f
}

// resolve prefers a candidate whose topic is not gone. This process may not have heard of that
// topic yet, and a consumer that gets no offset resets its position. The answers of TopicGone are
// valid only for one request, because a deleted topic can return.
func (c *Coordinator) resolve(ctx context.Context, stored []found, all bool) ([]FetchedOffset, error) {
	gone := map[uuid.UUID]bool{}
	fetched := make([]FetchedOffset, 0, len(stored))
	for _, f := range stored {
		for _, other := range f.candidates {
			if _, asked := gone[other.topicID]; !asked {
				var err error
				if gone[other.topicID], err = c.options.TopicGone(ctx, other.topicID); err != nil {
					return nil, cmp.Or(context.Cause(ctx), fmt.Errorf("%w: topic %s is not known: %w", ErrLoading, f.Topic, err))
				}
			}
			if !gone[other.topicID] {
				f.FetchedOffset, f.exists = other.FetchedOffset, true
				break
			}
		}
		if f.exists || !all {
			fetched = append(fetched, f.FetchedOffset)
		}
	}
	return fetched, nil
}

// topicID returns uuid.Nil, which fits every offset, where no topic metadata is available.
func (c *Coordinator) topicID(topic string) (uuid.UUID, bool) {
	if c.options.Topics == nil {
		return uuid.Nil, true
	}
	return c.options.Topics.TopicID(topic)
}
