package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// scanBytes is the default of max.partition.fetch.bytes in Java's consumer.
const scanBytes = 1 << 20

var errNoOffset = errors.New("the broker has returned no offset")

// span is a range of offsets without its end.
type span struct{ start, end int64 }

// offsetLister is one of kadm's methods that list offsets.
type offsetLister func(client *kadm.Client, ctx context.Context, topics ...string) (kadm.ListedOffsets, error)

// endLister lists the high watermarks, or with ReadCommitted the last stable offsets.
func (c *Consumption) endLister() offsetLister {
	if c.ReadCommitted {
		return (*kadm.Client).ListCommittedOffsets
	}
	return (*kadm.Client).ListEndOffsets
}

// timeLister lists the first record at or after a time, or else the high watermark.
func timeLister(at time.Time) offsetLister {
	return func(client *kadm.Client, ctx context.Context, topics ...string) (kadm.ListedOffsets, error) {
		return client.ListOffsetsAfterMilli(ctx, max(at.UnixMilli(), 0), topics...) // negative times are commands
	}
}

// spans returns for each partition where to begin and where to end.
func (c *Consumption) spans(ctx context.Context, scout *connection) (map[int32]span, error) {
	list := (*kadm.Client).ListStartOffsets
	if !c.Since.IsZero() {
		list = timeLister(c.Since)
	} else if c.Start == kgo.NewOffset().AtEnd() {
		list = (*kadm.Client).ListEndOffsets
	}
	ends, err := c.ends(ctx, scout)
	if err != nil {
		return nil, err
	}
	starts, err := scout.offsets(ctx, list)
	if err != nil {
		return nil, err
	}
	spans := map[int32]span{}
	for partition, end := range ends {
		s := span{max(starts[partition], c.Start.EpochOffset().Offset), end}
		if c.Last > 0 {
			if s.start, err = c.startOfLast(ctx, scout, partition, s); err != nil {
				return nil, err
			}
		}
		spans[partition] = s
	}
	return spans, nil
}

// ends returns where the partitions end now, or at Until.
func (c *Consumption) ends(ctx context.Context, scout *connection) (map[int32]int64, error) {
	if !c.UntilEnd {
		return scout.offsets(ctx, c.endLister())
	}
	ends, err := scout.offsets(ctx, (*kadm.Client).ListEndOffsets)
	if err != nil {
		return nil, err
	}
	var limits map[int32]int64
	if !c.Until.IsZero() {
		if limits, err = scout.offsets(ctx, timeLister(c.Until)); err != nil {
			return nil, err
		}
	}
	limit := func(offsets map[int32]int64) map[int32]int64 {
		for partition, limit := range limits {
			if limit >= 0 {
				offsets[partition] = min(offsets[partition], limit)
			}
		}
		return offsets
	}
	if ends = limit(ends); !c.ReadCommitted {
		return ends, nil
	}
	// These may be later than the ends, at which a transaction could be cut in two.
	stable, err := c.stableEnds(ctx, scout, ends)
	if err != nil {
		return nil, err
	}
	return limit(stable), nil
}

// warnOfOffset says so if the consumer will not begin at the offset that was asked for. It leaves
// errors to the consumer, which explains them. It returns the start offset if it has warned of that.
func (c *Consumption) warnOfOffset(ctx context.Context, scout *connection) int64 {
	offset := c.Start.EpochOffset().Offset
	if offset < 0 {
		return 0
	}
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	bound := func(list offsetLister) (int64, bool) {
		listed, _ := list(kadm.NewClient(scout.Client), ctx, c.Topic)
		at, found := listed.Lookup(c.Topic, c.Partition)
		return at.Offset, found && at.Err == nil
	}
	const warning = "warning: offset %d is %s of partition %d; beginning at %d"
	if start, known := bound((*kadm.Client).ListStartOffsets); known && offset < start {
		c.Notice(fmt.Sprintf(warning, offset, "before the start", c.Partition, start))
		if offset > 0 { // 0 is a common way to ask for the beginning
			c.skipped.Store(true)
		}
		return start
	}
	if end, known := bound((*kadm.Client).ListEndOffsets); known && offset > end {
		if stable, known := bound(c.endLister()); known {
			end = stable
		}
		c.Notice(fmt.Sprintf(warning, offset, "past the end", c.Partition, end))
	}
	return 0
}

// offsets lists an offset of each partition that is read. The other partitions may fail.
func (c *connection) offsets(ctx context.Context, list offsetLister) (map[int32]int64, error) {
	offsets := map[int32]int64{}
	return offsets, c.persist(ctx, func(ctx context.Context) error {
		listed, err := list(kadm.NewClient(c.Client), ctx, c.topic)
		for _, p := range c.metadata.Partitions {
			offset, found := listed.Lookup(c.topic, p.Partition)
			if !found || offset.Err != nil {
				return cmp.Or(offset.Err, err, errNoOffset)
			}
			offsets[p.Partition] = offset.Offset
		}
		return nil
	})
}

// startOfLast returns where the Last records of a log begin. It has to read them, in growing steps
// from the end: compaction, transaction markers and aborted records leave offsets without a record.
func (c *Consumption) startOfLast(ctx context.Context, scout *connection, partition int32, log span) (int64, error) {
	for missing, step := c.Last, c.Last; log.end-log.start > missing; step *= 2 {
		tail := span{max(log.start, log.end-step), log.end}
		found, err := c.scan(ctx, scout, partition, tail, step)
		if err != nil {
			return 0, err
		}
		if missing -= int64(len(found)); missing <= 0 {
			return found[-missing], nil
		}
		log.end = tail.start
	}
	return log.start, nil
}

// scan returns the offsets of the records that a consumer gets from a span, and stops early when it
// has enough. Damage counts as a record, so that the consumer meets and reports it.
func (c *Consumption) scan(ctx context.Context, scout *connection, partition int32, s span, enough int64) (found []int64, err error) {
	id := scout.metadata.TopicID
	for err == nil && s.start < s.end && int64(len(found)) < enough {
		err = scout.persist(ctx, func(ctx context.Context) error {
			if differ(id, scout.metadata.TopicID) {
				s.start = s.end // the reader reports it
				return nil
			}
			fetched, next, err := c.fetch(ctx, scout, partition, s.start)
			for _, record := range fetched {
				if record.Offset < s.end && c.selects(record) {
					found = append(found, record.Offset)
				}
			}
			switch {
			case next > s.start:
				s.start = next
			case err == nil: // as while the broker reads from remote storage
				return fmt.Errorf("partition %d has returned nothing for offset %d", partition, s.start)
			case isDamage(err):
				found, s.start = append(found, s.start), s.end
			default:
				return fmt.Errorf("partition %d: %w", partition, err)
			}
			return nil
		})
	}
	return found, err
}

// fetch returns records and the offset after them. A kgo consumer would not tell how far it has
// skipped.
func (c *Consumption) fetch(ctx context.Context, scout *connection, partition int32, offset int64) (_ []*kgo.Record, next int64, _ error) {
	row, request := kmsg.NewFetchRequestTopicPartition(), kmsg.NewPtrFetchRequest()
	row.Partition, row.FetchOffset, row.PartitionMaxBytes = partition, offset, scanBytes
	request.Topics = []kmsg.FetchRequestTopic{{Topic: c.Topic, TopicID: scout.metadata.TopicID, Partitions: []kmsg.FetchRequestTopicPartition{row}}}
	request.MinBytes, request.MaxWaitMillis = 1, int32(fetchWait.Milliseconds())
	options := kgo.ProcessFetchPartitionOpts{Offset: offset, Topic: c.Topic, Partition: partition}
	if c.ReadCommitted {
		request.IsolationLevel, options.IsolationLevel = 1, kgo.ReadCommitted()
	}
	response, err := request.RequestWith(ctx, scout.leader(partition))
	if err != nil || len(response.Topics) == 0 || len(response.Topics[0].Partitions) == 0 { // as when it is throttled
		return nil, offset, err
	}
	answer := &response.Topics[0].Partitions[0]
	fetched, next := kgo.ProcessFetchPartition(options, answer, kgo.DefaultDecompressor(), nil)
	if next == offset && len(answer.RecordBatches) > 0 { // franz-go does not report a malformed record
		return nil, offset, kerr.CorruptMessage
	}
	if errors.Is(fetched.Err, kerr.OffsetOutOfRange) { // records have just been deleted
		starts, _ := kadm.NewClient(scout.Client).ListStartOffsets(ctx, c.Topic)
		next = starts[c.Topic][partition].Offset
	}
	return fetched.Records, next, fetched.Err
}
