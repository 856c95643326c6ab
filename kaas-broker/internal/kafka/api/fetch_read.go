package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/fetchsession"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// fetchRow is the result of reading one partition.
type fetchRow struct {
	topic     *catalog.Topic
	partition *storage.Partition
	err       error
	section   protocol.Section // nil without records
	size      int
	full      bool // waiting will not make the section larger: it has reached a limit, or the end of its segment
	bounds    storage.Offsets
	diverging divergence
	aborted   []kmsg.FetchResponseTopicPartitionAbortedTransaction
	takeover  error // of a partition that is still being taken over, and has no err yet
	omitted   bool  // see fetchCall.omits
	stranger  bool  // unknown to this broker from the start of the request on
}

// divergence is where the client's log diverges from this one (KIP-320).
type divergence struct {
	found bool
	epoch int32
	end   int64
}

// unknownBounds are the bounds of a partition whose log could not be asked.
var unknownBounds = storage.Offsets{LogStart: -1, LastStable: -1, HighWatermark: -1, LogEnd: -1}

func (r *fetchRow) fail(err error) {
	r.release()
	r.err = err
	if !errors.Is(err, storage.ErrOffsetOutOfRange) {
		r.bounds = unknownBounds
	}
}

// answer is the row's error, for a claimCheck. A diverging epoch has no error code, but moves a
// client as OFFSET_OUT_OF_RANGE does.
func (r *fetchRow) answer() error {
	if r.err == nil && r.diverging.found {
		return storage.ErrOffsetOutOfRange
	}
	return r.err
}

func (r *fetchRow) release() {
	if r.section != nil {
		r.section.Release()
	}
	r.section, r.size, r.full = nil, 0, false
}

const damageBackoff = 250 * time.Millisecond

// pass is a passFunc. It reads in the order of the response, within its limit.
func (c *fetchCall) pass(ctx context.Context) (result passResult) {
	snapshot := c.handlers.Catalog.Snapshot()
	total, strangers := 0, 0
	c.pinned = 0
	c.unpark(false)
	for i := range c.rows {
		row := &c.rows[i]
		if row.partition != nil {
			c.poll.watch(i, row.partition)
			if snapshot == c.snapshot && row.stillAtEnd(c.session.Wanted()[i].Offset) {
				continue
			}
		}
		row.release()
		earlier := row.err
		*row = fetchRow{bounds: unknownBounds, stranger: row.stranger}
		err := c.readOne(ctx, i, snapshot, total)
		row.omitted = c.omits(err)
		if row.omitted {
			c.poll.shorten(briefHold)
		} else if until, held := holdDeadline(err, c.asked.Received, maxHold); held {
			c.poll.watch(i, takeover{c.handlers, keyFetch, row.topic, c.session.Wanted()[i].Partition, until})
			row.takeover = err
			if until.After(result.heldUntil) {
				result.heldUntil = until
			}
		} else if err != nil {
			loading := row.recordError(err, earlier)
			result.loading = result.loading || loading
		}
		row.stranger = (row.stranger || c.snapshot == nil) && row.unknown()
		if row.stranger {
			strangers++
		} else if row.err != nil && isDamage(row.err) {
			c.poll.shorten(damageBackoff)
		}
		total += row.size
		result.enough = result.enough || row.full
		result.urgent = result.urgent || row.urgent()
		result.refuses = result.refuses || (row.partition != nil && isRefusal(row.answer()))
	}
	// A full response cannot leave a partition out, so its records wait too, but only for
	// briefHold.
	if !c.session.Incremental() && !result.heldUntil.IsZero() {
		result.recordsHeldUntil = result.heldUntil.Add(briefHold - maxHold)
	}
	c.snapshot = snapshot
	c.records = total > 0
	result.records = c.records
	result.enough = result.enough || total >= c.minBytes || strangers == len(c.rows)+c.parked
	return result
}

// omits reports whether a full response leaves out a partition that has moved. After an error,
// @platformatic/kafka repeats the same partitions at the same broker, and then ends its stream. Any
// success makes it regroup them. Incremental responses keep the error, which refreshes its metadata.
func (c *fetchCall) omits(err error) bool {
	return c.omitsMoved && (errors.Is(err, ownership.ErrElsewhere) || errors.Is(err, ownership.ErrTakingOver))
}

// recordError stores the error of a read. Records that are still being loaded are not an error,
// unless an earlier read of this request found that the download had failed.
func (r *fetchRow) recordError(err, earlier error) (loading bool) {
	switch {
	case !errors.Is(err, storage.ErrNotCached):
	case errors.Is(earlier, storage.ErrRemote):
		err = earlier
	default:
		r.release()
		err = r.ended()
	}
	if err != nil {
		r.fail(readError(r.partition, err))
	}
	return err == nil
}

// stillAtEnd reports whether the last read found the consumer at the high watermark, and nothing has
// changed since. That is true of most partitions of a wide fetch each time one of them wakes it.
func (r *fetchRow) stillAtEnd(offset int64) bool {
	return r.err == nil && !r.diverging.found && offset == r.bounds.HighWatermark &&
		r.partition.Offsets() == r.bounds && leads(r.partition)
}

// urgent reports whether the row ends a long poll although it has no records. Lasting errors do not,
// or clients would retry in a tight loop.
func (r *fetchRow) urgent() bool {
	return r.diverging.found || (r.err != nil && !r.stranger && !isDamage(r.err) && !errors.Is(r.err, storage.ErrRemote))
}

// unknown reports whether the partition was refused without looking for its log. Such an error does
// not end the wait for other partitions: a client that keeps asking for a deleted topic beside idle
// ones would ask in a tight loop.
func (r *fetchRow) unknown() bool {
	return errors.Is(r.err, kerr.UnknownTopicOrPartition) || errors.Is(r.err, kerr.UnknownTopicID) || errors.Is(r.err, kerr.TopicAuthorizationFailed)
}

// readOne reads one partition; taken is what the ones before it have used of the response's limit.
func (c *fetchCall) readOne(ctx context.Context, i int, snapshot *catalog.Snapshot, taken int) (err error) {
	row, wanted := &c.rows[i], &c.session.Wanted()[i]
	row.topic, err = c.topic(snapshot, wanted)
	if err != nil {
		return err
	}
	if err := c.readable(row.topic); err != nil {
		return err
	}
	row.partition, err = c.handlers.partition(row.topic, wanted.Partition)
	if err != nil {
		return err
	}
	c.poll.watch(i, row.partition)
	if err := compareLeaderEpoch(row.partition, wanted.LeaderEpoch); err != nil {
		return err
	}
	row.bounds = row.partition.Offsets()
	if err := row.compare(wanted); err != nil || row.diverging.found {
		return err
	}
	o := storage.ReadOptions{MaxBytes: min(int(wanted.MaxBytes), c.maxBytes-taken), Loads: &c.poll.loads}
	if c.request.Version >= fetchWithLimit {
		o.AtLeastOneBatch, o.NoPartialFirstBatch = taken == 0, true
	}
	if c.request.Version < fetchWithV2 {
		c.taken = taken
		err = c.readConverted(ctx, row, wanted, o)
	} else {
		o.Committed, o.Pinned = c.request.IsolationLevel == readCommitted, c.pinned
		stalled := c.asked.Guard(ctx, func() { err = c.readSection(row, wanted, o) })
		err = cmp.Or(stalled, err)
	}
	if row.size > 0 { // the read may have seen a later commit
		now := row.partition.PublishedOffsets()
		row.bounds.HighWatermark, row.bounds.LastStable = now.HighWatermark, now.LastStable
	}
	if taken > 0 && row.size == 0 { // a batch that did not fit will not fit after a wait either
		row.full = wanted.Offset < row.readableEnd(o.Committed)
	}
	return err
}

func (r *fetchRow) readableEnd(committed bool) int64 {
	if committed {
		return r.bounds.LastStable
	}
	return r.bounds.HighWatermark
}

func (c *fetchCall) readSection(row *fetchRow, wanted *fetchsession.Wanted, o storage.ReadOptions) error {
	section, err := row.partition.Read(wanted.Offset, o)
	if err != nil {
		return err
	}
	if section == nil {
		return row.ended()
	}
	row.section, row.size = section, int(section.Size())
	c.pinned += section.Pinned()
	row.full = section.More() || row.size >= int(wanted.MaxBytes)
	if o.Committed {
		return row.noteAborted(section)
	}
	return nil
}

// ended returns the partition's error if its leadership has ended, so that no more records will
// come.
func (r *fetchRow) ended() error {
	if leads(r.partition) {
		return nil
	}
	return r.partition.Err()
}

// topic finds the topic by name or by id, depending on the request version.
func (c *fetchCall) topic(snapshot *catalog.Snapshot, wanted *fetchsession.Wanted) (*catalog.Topic, error) {
	if c.request.Version < fetchByID {
		return c.handlers.topicFor(c.conn, snapshot, auth.Read, wanted.Topic)
	}
	topic, known := snapshot.ByID(wanted.TopicID)
	if !known {
		return nil, kerr.UnknownTopicID
	}
	if !c.handlers.mayTopic(c.conn, auth.Read, topic.Name) {
		return nil, kerr.TopicAuthorizationFailed
	}
	return topic, nil
}

// readable reports whether clients of this version can read the topic's records.
func (c *fetchCall) readable(topic *catalog.Topic) error {
	switch {
	case c.request.Version < fetchWithZstd && topic.Effective.Compression == batch.Zstd:
		return kerr.UnsupportedCompressionType
	case c.request.Version < fetchWithV2 && !topic.Effective.DownConversion:
		return kerr.UnsupportedVersion
	}
	return nil
}

// compare checks whether the client's log has diverged from this one (KIP-320): its last record has
// an epoch that is unknown here, or that ended earlier.
func (r *fetchRow) compare(wanted *fetchsession.Wanted) error {
	if wanted.LastEpoch < 0 {
		return nil
	}
	epoch, end := r.partition.OffsetForLeaderEpoch(storage.Epoch(wanted.LastEpoch))
	switch {
	case end < 0 || epoch < 0:
		return fmt.Errorf("end of epoch %d is unknown: %w", wanted.LastEpoch, storage.ErrOffsetOutOfRange)
	case wanted.Offset < r.bounds.LogStart:
		return fmt.Errorf("offset %d is below the log start: %w", wanted.Offset, storage.ErrOffsetOutOfRange)
	case int32(epoch) < wanted.LastEpoch || end < wanted.Offset:
		r.diverging = divergence{found: true, epoch: int32(epoch), end: end}
	}
	return nil
}
