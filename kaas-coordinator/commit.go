package coordinator

import (
	"cmp"
	"context"
	"slices"
	"time"
	"unicode/utf16"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// CommitRequest is one commit of a group. Its valid offsets are stored atomically.
type CommitRequest struct {
	group.Identity // generation -1 without a member id: a standalone consumer
	Offsets        []CommitOffset
	// Retention is how long the offsets are kept (v2 to v4 of OffsetCommit); 0 or negative for
	// the broker's retention.
	Retention time.Duration
	// ClassicOnly is set below v9, which members of the consumer protocol may not use.
	ClassicOnly bool
	// RequireGroup is set from v10: a member of a group that does not exist gets ErrGroupNotFound in
	// place of group.ErrIllegalGeneration.
	RequireGroup bool
	// Abandoned reports whether the client has disconnected. An offset below the stored one then
	// gets group.ErrNotAvailable. It is called under the slot's lock and must not block. It may be
	// nil.
	Abandoned func() bool
}

// CommitOffset is the offset of one partition. Negative offsets are accepted, as in Kafka.
type CommitOffset struct {
	offset.Partition
	TopicID     uuid.UUID // of the topic as it is now; uuid.Nil when not known
	Offset      int64
	LeaderEpoch int32 // -1 for none
	Metadata    string
	CommitTime  int64 // ms since 1970; 0 or -1 for now (all but v1 of OffsetCommit)
}

// StandaloneCommit returns the request of a consumer that is not a member of its group. The offsets
// have no leader epoch and no metadata, and are sorted by topic and partition.
func StandaloneCommit(offsets map[offset.Partition]int64) CommitRequest {
	r := CommitRequest{Identity: group.Identity{Generation: -1}}
	for at, position := range offsets {
		r.Offsets = append(r.Offsets, CommitOffset{Partition: at, Offset: position, LeaderEpoch: -1})
	}
	slices.SortFunc(r.Offsets, func(a, b CommitOffset) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition.Partition, b.Partition.Partition))
	})
	return r
}

// Commit is an OffsetCommit request. It returns when the offsets are durable, with one result for
// each offset: nil, ErrMetadataTooLarge, which affects only that offset, or ErrCommitTooLarge,
// which all the others get. After an error nothing was committed, except that the outcome is
// unknown after ErrNotCoordinator, group.ErrNotAvailable and the error of ctx.
//
// Errors: ErrLoading, ErrNotCoordinator, those of packages group and consumer for commits, and
// ctx's.
func (c *Coordinator) Commit(ctx context.Context, id string, r CommitRequest) ([]error, error) {
	id = normal(id)
	arrived := time.Now()
	led, err := c.enterUnlessStalled(id)
	if err != nil {
		return nil, err
	}
	answer, err := c.commit(led, id, r, c.options.Stamp())
	led.Unlock()
	if err != nil {
		return nil, err
	}
	return c.awaitCertainInTime(ctx, led, answer, arrived)
}

// committed is the answer to a commit.
type committed struct {
	results  []error
	refusal  error // why the group refuses the committer
	rests    slot.Pending
	appended bool
}

// awaitCertain waits until the answer is certain. The sync and check of the commit's own append are
// all that it needs.
func (a committed) awaitCertain(ctx context.Context, led *leadership, arrived time.Time) ([]error, error) {
	var err error
	if a.appended {
		err = waitError(ctx, a.rests.Wait(ctx))
	} else {
		err = awaitCertain(ctx, led, a.rests, arrived)
	}
	if err != nil {
		return nil, err
	}
	led.noteAnswer()
	return a.results, a.refusal
}

// commit appends the valid offsets. The caller holds the lock.
func (c *Coordinator) commit(led *leadership, id string, r CommitRequest, now time.Time) (committed, error) {
	if refusal := led.checkCommitter(id, r); refusal != nil {
		return committed{refusal: refusal, rests: led.Barrier()}, nil //nolint:nilerr // a refusal must be certain too
	}
	answer, accepted := c.judge(led, id, r, false)
	if len(accepted) == 0 {
		return answer, nil
	}
	rests, err := led.append(id, led.group(id), accepted, r.Retention, now)
	answer.rests, answer.appended = rests, true
	return answer, err
}

// checkCommitter refuses a commit that does not fit the type of the group, or its absence.
func (l *leadership) checkCommitter(id string, r CommitRequest) error {
	if l.groups[id] == nil && r.Generation >= 0 {
		if r.RequireGroup {
			return ErrGroupNotFound
		}
		return group.ErrIllegalGeneration
	}
	if e := l.groups[id]; e != nil && r.ClassicOnly && e.usesEpochs(r.MemberID) {
		return consumer.ErrCommitVersion
	}
	return l.mayHaveGroup(id)
}

// judge says whether the member of the group may commit, and which of its offsets are accepted. The
// caller holds the lock.
func (c *Coordinator) judge(led *leadership, id string, r CommitRequest, transactional bool) (committed, []CommitOffset) {
	results, accepted := c.checkOffsets(id, r.Offsets)
	e := led.group(id)
	if refusal := e.checkCommit(r.Identity, transactional, accepted); refusal != nil {
		return committed{refusal: refusal, rests: led.Barrier()}, nil
	}
	if refusal := led.mayStoreOffsets(id, accepted); refusal != nil {
		return committed{refusal: refusal, rests: led.Barrier()}, nil
	}
	if r.Generation < 0 && len(accepted) > 0 && e.offsets.Has(accepted[0].Partition) {
		e.recommitted = time.Now()
	}
	return committed{results: results, rests: led.Barrier()}, e.dropAbandoned(r, results, accepted)
}

// maxCommitBytes bounds what one request stores. The group's id, of 32 KiB at most, is stored with
// each of its offsets, so that a request of 200 KB could become gigabytes. Kafka's limit is the
// largest message of __consumer_offsets, 1 MiB. Records are longer here, so this limit is higher,
// to accept every commit that Kafka accepts.
const maxCommitBytes = 8 << 20

// checkOffsets returns one result for each offset, and the accepted offsets.
func (c *Coordinator) checkOffsets(id string, offsets []CommitOffset) ([]error, []CommitOffset) {
	results := make([]error, len(offsets))
	accepted := make([]CommitOffset, 0, len(offsets))
	size, idBytes := 0, quotedBytes(id)
	for i, o := range offsets {
		if lettersOf(o.Metadata) > c.options.Offsets.MaxMetadata {
			results[i] = ErrMetadataTooLarge
			continue
		}
		o.Metadata = normal(o.Metadata)
		size += usualValue + idBytes + quotedBytes(o.Topic) + quotedBytes(o.Metadata)
		accepted = append(accepted, o)
	}
	if size <= maxCommitBytes {
		return results, accepted
	}
	for i := range results {
		results[i] = cmp.Or(results[i], ErrCommitTooLarge)
	}
	return results, nil
}

// quotedBytes is about what a text takes in a JSON string.
func quotedBytes(text string) int {
	size := len(text)
	for i := range len(text) {
		if text[i] < ' ' || text[i] == '"' || text[i] == '\\' {
			size += len(`u0000`)
		}
	}
	return size
}

// lettersOf is the length of a text as Java counts it, which is how Kafka measures metadata
// whatever the name of its setting says.
func lettersOf(text string) int {
	letters := 0
	for _, letter := range text {
		letters += max(utf16.RuneLen(letter), 1) // an invalid byte counts as one character
	}
	return letters
}

// append writes offsets, and then makes them visible. The caller holds the lock.
func (l *leadership) append(id string, e *entry, offsets []CommitOffset, retention time.Duration, now time.Time) (slot.Pending, error) {
	values, records := l.encode(offsets, retention, now, func(at offset.Partition, c offset.Committed) slot.Record {
		return e.offsets.CommitRecord(id, at, c)
	})
	pending, err := l.appendOffsets(records)
	if err != nil {
		return slot.Pending{}, appendError(err)
	}
	for i, o := range offsets {
		e.offsets.Commit(o.Partition, values[i])
	}
	return pending, nil
}

// usualValue is about what an offset's record takes without metadata, in bytes.
const usualValue = 192

// encode returns the values of offsets and their records, as the next append.
func (l *leadership) encode(
	offsets []CommitOffset, retention time.Duration, now time.Time, record func(offset.Partition, offset.Committed) slot.Record,
) ([]offset.Committed, []slot.Record) {
	records := make([]slot.Record, len(offsets))
	values := make([]offset.Committed, len(offsets))
	next := l.slot.Next()
	for i, o := range offsets {
		values[i] = o.committed(retention, now, next+int64(i))
		records[i] = record(o.Partition, values[i])
	}
	return values, records
}

func (o CommitOffset) committed(retention time.Duration, now time.Time, order int64) offset.Committed {
	c := offset.Committed{
		Offset: o.Offset, LeaderEpoch: o.LeaderEpoch, Metadata: o.Metadata, TopicID: o.TopicID,
		CommitTime: o.CommitTime, ExpireTime: offset.Never, Order: order,
	}
	if c.CommitTime <= 0 {
		c.CommitTime = now.UnixMilli()
	}
	if retention > 0 {
		c.ExpireTime = now.Add(retention).UnixMilli()
	}
	return c
}
