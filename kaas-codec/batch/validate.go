package batch

import (
	"errors"
	"fmt"
)

// definedBits are the attributes that a client may set, or that a separate check refuses. Kafka has
// one more bit, the delete horizon of compaction, which only a broker may set.
const definedBits = compressionMask | appendTimeBit | transactionalBit | controlBit

// Validate checks the records of one partition of a Produce request as Kafka's ProduceRequest and
// LogValidator do, and returns the one v2 batch to append. Any error is a [*RejectedError].
//
// Every record is checked. A compressed stream must be one that both Kafka's Java client and
// librdkafka can read.
//
// A wrong maximum timestamp is corrected as in Kafka, and offsets that do not count up are numbered
// anew. The result aliases the argument unless the records had to be encoded again. t counts each batch
// that is decompressed, converted or encoded again.
//
// Validate may change attributes, maximum timestamp and CRC of the argument in place, and other
// bytes until it returns. It does not stamp the append time: the log does when it knows it.
func Validate(records []byte, r Rules, t *DecodeCounters) (Batch, error) {
	batch, err := validateAny(records, r, t)
	if err == nil && r.SegmentBytes > 0 && len(batch) > r.SegmentBytes {
		return nil, reject(ErrLargerThanSegment, "the record batch has %d bytes, segment.bytes is %d", len(batch), r.SegmentBytes)
	}
	return batch, err
}

// validateAny validates records of any format.
func validateAny(records []byte, r Rules, t *DecodeCounters) (Batch, error) {
	if len(records) == 0 {
		return nil, reject(ErrInvalidRecord, "no record batch for the partition")
	}
	if len(records) <= magicAt {
		return nil, reject(ErrInvalidRecord, "%d bytes are too few for a record batch", len(records))
	}
	switch magic := magicOf(records); {
	case magic == magicV2:
		return validateBatch(records, r, t)
	case magic < 0 || magic > magicV2:
		return nil, reject(ErrCorrupt, "unknown magic %d", magic)
	case r.Version >= 3:
		return nil, reject(ErrInvalidRecord, "magic %d in Produce v%d, which takes magic 2 only", magic, r.Version)
	}
	return upConvert(records, r, t)
}

func validateBatch(records []byte, r Rules, t *DecodeCounters) (Batch, error) {
	batch, rest, err := split(records)
	switch {
	case errors.Is(err, ErrTruncated):
		return nil, reject(ErrInvalidRecord, "the record batch is cut short: %v", err)
	case err != nil:
		return nil, reject(ErrCorrupt, "%v", err)
	case r.Version < 7 && batch.Compression() == Zstd:
		return nil, reject(ErrUnsupportedCompression, "zstd needs Produce v7, this is v%d", r.Version)
	case len(rest) > 0:
		return nil, reject(ErrInvalidRecord, "%d bytes behind the only record batch allowed", len(rest))
	}
	if err := checkHeader(batch, r); err != nil {
		return nil, err
	}
	clearForeignBits(batch, r)
	return validateRecords(batch, r, t)
}

// checkHeader makes the checks of Kafka that need no record, in Kafka's order.
func checkHeader(batch Batch, r Rules) error {
	switch count := int64(batch.Count()); {
	case batch.BaseOffset() != 0:
		return reject(ErrInvalidRecord, "base offset is %d, must be 0", batch.BaseOffset())
	case len(batch) > r.MaxBytes:
		return tooLarge(len(batch), r)
	case !batch.ValidCRC():
		return reject(ErrCorrupt, "stored CRC %08x does not fit the batch", batch.CRC())
	case count <= 0:
		return reject(ErrInvalidRecord, "record count is %d", count)
	case int64(batch.LastOffsetDelta())+1 != count:
		return reject(ErrInvalidRecord, "%d records but last offset delta %d", count, batch.LastOffsetDelta())
	case batch.Control():
		return reject(ErrInvalidRecord, "clients must not write control records")
	case batch.ProducerID() > NoProducerID && batch.BaseSequence() < 0:
		return reject(ErrInvalidRecord, "sequence number %d with producer id %d", batch.BaseSequence(), batch.ProducerID())
	case !batch.Compression().known():
		return reject(ErrInvalidRecord, "unknown compression %d", batch.Compression())
	case batch.Compression() == None && count*minRecordSize > int64(len(batch.records())):
		return reject(ErrInvalidRecord, "%d records cannot fit %d bytes", count, len(batch.records()))
	case count*minRecordSize > int64(DefaultLimit):
		// Each record takes an offset. With the largest counts, two batches of a hundred bytes
		// would use up the offsets that a segment's indexes can address.
		return reject(ErrInvalidRecord, "%d records take more than the %d bytes that a batch may become", count, int64(DefaultLimit))
	case batch.AppendTime() && (r.AppendTime || batch.MaxTimestamp() == NoTimestamp):
		return rejectAppendTime(batch)
	}
	return nil
}

// rejectAppendTime refuses a batch that is marked LogAppendTime and has no other usable timestamp.
// Kafka lists each record. This list is capped at the records that could fit the bytes
// uncompressed, so that a false count costs nothing.
func rejectAppendTime(batch Batch) error {
	rejected := reject(ErrInvalidTimestamp, "%s", appendTimeMessage)
	listed := min(int(batch.Count()), len(batch.records())/minRecordSize, maxRecordErrors)
	for index := range listed {
		rejected.Records = append(rejected.Records, RecordError{Index: int32(index), Message: appendTimeMessage})
	}
	return rejected
}

// clearForeignBits clears the attributes that a client may not set: the LogAppendTime bit on a
// topic with CreateTime, and undefined bits.
func clearForeignBits(batch Batch, r Rules) {
	keep := int16(definedBits)
	if !r.AppendTime {
		keep &^= appendTimeBit
	}
	if batch.Attributes()&^keep != 0 {
		batch.stamp(batch.Attributes()&keep, batch.MaxTimestamp())
	}
}

// Decompresses reports whether [Validate] would decompress these records, which is where memory and
// time are out of proportion to what a client has sent. It looks at a few header fields only, and
// may be asked of any bytes.
func (r Rules) Decompresses(records []byte) bool {
	const legacyAttributesAt = magicAt + 1
	if len(records) <= legacyAttributesAt {
		return false
	}
	switch magicOf(records) {
	case 0, 1:
		return r.Version < 3 && records[legacyAttributesAt]&compressionMask != 0
	case magicV2:
		return len(records) >= HeaderSize && Batch(records).Compression() != None
	}
	return false
}

func tooLarge(size int, r Rules) error {
	return reject(ErrTooLarge, "the record batch has %d bytes, max.message.bytes is %d", size, r.MaxBytes)
}

func reject(reason error, format string, args ...any) *RejectedError {
	return &RejectedError{Reason: reason, Message: fmt.Sprintf(format, args...)}
}
