package console

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// unreadable is the end of a batch that has a valid checksum, from its first malformed record on.
type unreadable struct {
	first, last int64 // offsets
	cause       error
}

// recordGuard finds malformed records in fetch responses. franz-go skips such a record and the rest
// of its batch without an error. The guard replaces them with a batch that franz-go does report, so
// that the error arrives in order, after the records before it.
type recordGuard struct {
	found sync.Map // of a partition to its first unreadable
}

// inspect reports whether it has changed the response.
func (g *recordGuard) inspect(response kmsg.Response) (changed bool) {
	replace := func(partition int32, records *[]byte, keepLater bool, wanted func(unreadable) bool) {
		if readable, bad := withoutUnreadable(*records, keepLater, wanted); bad != nil {
			g.found.LoadOrStore(partition, *bad)
			*records, changed = readable, true
		}
	}
	switch response := response.(type) {
	case *kmsg.FetchResponse:
		for _, topic := range response.Topics {
			for i, p := range topic.Partitions {
				replace(p.Partition, &topic.Partitions[i].RecordBatches, false, func(unreadable) bool { return true })
			}
		}
	case *kmsg.ShareFetchResponse:
		for _, topic := range response.Topics {
			for i, p := range topic.Partitions {
				// Later records are acquired too, and would lose a delivery attempt if they were dropped.
				replace(p.Partition, &topic.Partitions[i].Records, true, func(u unreadable) bool {
					return slices.ContainsFunc(p.AcquiredRecords, func(a kmsg.ShareFetchResponseTopicPartitionAcquiredRecord) bool {
						return a.FirstOffset <= u.last && u.first <= a.LastOffset
					})
				})
			}
		}
	}
	return changed
}

// withoutUnreadable returns the first unreadable offsets that are wanted, or nil. If there are some,
// it also returns the records before them, and with keepLater the readable ones after them. A batch
// with a wrong checksum takes the place of each range of unreadable offsets.
func withoutUnreadable(records []byte, keepLater bool, wanted func(unreadable) bool) (readable []byte, first *unreadable) {
	var reader batch.RecordReader
	var batches [][]byte
	for first == nil || keepLater {
		b, rest, err := batch.Next(records)
		if err != nil || !b.ValidCRC() { // the end, or damage that franz-go reports
			break
		}
		records = rest
		count, bad := countReadable(&reader, b)
		if bad == nil {
			batches = append(batches, b)
			continue
		}
		if first == nil && wanted(*bad) {
			first = bad
		}
		stop := b.Emptied(nil)
		stop[len(stop)-1] ^= 1
		batches = append(batches, firstRecords(&reader, b, count, bad.first), stop)
	}
	if first == nil {
		return nil, nil
	}
	return slices.Concat(batches...), first
}

// countReadable counts the records of a batch up to the first malformed one.
func countReadable(reader *batch.RecordReader, b batch.Batch) (count int32, bad *unreadable) {
	err := reader.Reset(b, nil, batch.SiteTool, 0)
	if errors.Is(err, batch.ErrDecompressedSize) { // franz-go has a higher limit
		return 0, nil
	}
	next := int64(0) // the lowest offset delta that the next record may have
	for err == nil && reader.Next() {
		delta := int64(reader.Record().OffsetDelta)
		if delta < next || delta > int64(b.LastOffsetDelta()) {
			err = fmt.Errorf("record offset out of order: %w", batch.ErrMalformed)
			break
		}
		count, next = count+1, delta+1
	}
	if err == nil {
		if err = reader.Err(); err == nil {
			return count, nil
		}
	}
	if next > int64(b.LastOffsetDelta()) { // as in Kafka's consumer, surplus bytes spoil the last record
		count, next = count-1, next-1
	}
	return count, &unreadable{first: b.BaseOffset() + next, last: b.LastOffset(), cause: err}
}

// firstRecords returns a batch with the first records of the one in the reader, or nil. It ends
// before the offset end, or a share consumer would acknowledge the missing offsets as gaps.
func firstRecords(reader *batch.RecordReader, b batch.Batch, count int32, end int64) batch.Batch {
	const lastOffsetDeltaAt = 23
	if count == 0 {
		return nil
	}
	kept := batch.Remainder{Count: count, BaseTimestamp: b.BaseTimestamp(), MaxTimestamp: b.MaxTimestamp()}
	for reader.Rewind(); count > 0 && reader.Next(); count-- {
		kept.Records = reader.AppendRecord(kept.Records, reader.Record().TimestampDelta)
	}
	header := slices.Clone(b[:batch.HeaderSize])
	binary.BigEndian.PutUint32(header[lastOffsetDeltaAt:], uint32(end-1-b.BaseOffset()))
	shortened, _ := header.WithRemainder(nil, kept, nil, batch.SiteTool) // the codec and the size were readable
	return shortened
}

// explain returns the error for the unreadable records of a partition, or nil if it has none.
func (g *recordGuard) explain(c *Consumption, partition int32) error {
	stored, found := g.found.Load(partition)
	if !found {
		return nil
	}
	u := stored.(unreadable)
	advice := fmt.Sprintf("to read on after its batch, use --partition %d --offset %d", partition, u.last+1)
	switch {
	case c.Group != "":
		advice = fmt.Sprintf("to skip the rest of its batch, stop the group and run kaas groups reset-offsets GROUP --topic %s:%d --to %d",
			c.Topic, partition, u.last+1)
	case c.ShareGroup != "":
		advice = fmt.Sprintf("the group gives up the records from there to offset %d when they reach its delivery limit", u.last)
	}
	return fmt.Errorf("read partition %d of topic %s: the record at offset %d is unreadable (%w); %s", partition, c.Topic, u.first, u.cause, advice)
}
