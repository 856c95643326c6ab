package push

import (
	"maps"
	"math"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// warningPeriod is how far ahead the command warns of a timer that will run out.
const warningPeriod = 24 * time.Hour

const adviceKeys = "wait until compaction on kaas has removed it, or set cleanup.policy=delete and retention.ms=-1 on kaas for the copy"

// limits are what the partitions of a topic need to know of its settings.
type limits struct {
	// These are from kaas. tombstoneMillis is how long it keeps a tombstone.
	compacted       bool
	tombstoneMillis int64
	sourceRetention retention

	// These are from the target, as it is after the copy of the settings.
	targetRetention                                   retention
	batchBytes, recordBytes, pastMillis, futureMillis limit
	segmentBytes                                      int64
	needsKeys                                         bool
	codec                                             batch.Compression
}

// limit is a setting with which the target refuses records.
type limit struct {
	key   string
	value int64
}

func newLimits(source, target, chosen map[string]string) *limits {
	target = maps.Clone(target)
	maps.Copy(target, chosen)
	setting := func(key string) limit { return limit{key, number(target, key)} }
	timestamps := func(key string) limit {
		if number(target, key) == math.MaxInt64 {
			key = timestampDifference
		}
		return setting(key)
	}
	l := &limits{
		compacted: strings.Contains(source[cleanupPolicy], "compact"), tombstoneMillis: number(source, deleteRetention),
		sourceRetention: newRetention(source), targetRetention: newRetention(target), segmentBytes: number(target, segmentBytes),
		batchBytes: setting(maxMessageBytes), recordBytes: setting(maxDecompressedBytes),
		pastMillis: timestamps(timestampBefore), futureMillis: timestamps(timestampAfter),
		needsKeys: strings.Contains(target[cleanupPolicy], "compact"), codec: batch.KeepCompression,
	}
	for _, key := range []string{segmentBytes, "internal.segment.bytes"} {
		if segment := setting(key); segment.value < l.batchBytes.value {
			l.batchBytes = segment
		}
	}
	if codec, err := batch.ParseCompression(target["compression.type"]); err == nil {
		l.codec = codec
	}
	return l
}

// compression is the codec for a record. It is the one in which the target stores it, because the
// size limit applies after a conversion.
func (l *limits) compression(r record) batch.Compression {
	if l.codec != batch.KeepCompression {
		return l.codec
	}
	return r.batch.Compression()
}

// checkRecord returns the reason for which the target would refuse a record at a time.
func (l *limits) checkRecord(r record, now time.Time) error {
	const outside = "the record at offset %d has the timestamp %s, which the target refuses: %s"
	switch size := int64(r.maxSize()); {
	case l.needsKeys && r.Key == nil:
		return refusef("the record at offset %d has no key, which the target refuses with cleanup.policy=compact: %s", r.offset, adviceKeys)
	case isOlder(r.timestamp, l.pastMillis.value, now):
		return refusef(outside, r.offset, formatMillis(r.timestamp), l.pastMillis.advice())
	case r.timestamp-now.UnixMilli() > l.futureMillis.value:
		return refusef(outside, r.offset, formatMillis(r.timestamp), l.futureMillis.advice())
	case size > l.recordBytes.value && l.compression(r) != batch.None:
		return l.recordBytes.exceeded(r.offset, size)
	case 2*(size+batch.HeaderSize) <= l.batchBytes.value:
		return nil
	}
	// A record near the limit gets a batch of its own.
	builder := batch.NewBuilder()
	builder.Compression = l.compression(r)
	builder.Add(r.timestamp, r.Key, r.Value, r.Headers...)
	b, err := builder.Build()
	if err != nil {
		return refusef("encode the record at offset %d: %w", r.offset, err)
	}
	if int64(len(b)) > l.batchBytes.value {
		return l.batchBytes.exceeded(r.offset, int64(len(b)))
	}
	return nil
}

func (l limit) exceeded(offset, size int64) error {
	return refusef("the record at offset %d takes %d bytes, which the target refuses: %s", offset, size, l.advice())
}

// advice names the cluster in which a change lasts, and also works before the topic is created.
func (l limit) advice() string {
	if l.key == maxMessageBytes || l.key == timestampAfter || strings.HasSuffix(l.key, segmentBytes) {
		return "raise the topic's " + l.key + " on kaas, from where it is copied"
	}
	return "raise the topic's " + l.key + " there, or create the topic with a higher one"
}

// isOlder reports whether a timestamp is more than some milliseconds before a time.
func isOlder(timestamp, millis int64, now time.Time) bool {
	return timestamp != batch.NoTimestamp && now.UnixMilli()-timestamp > millis
}

func formatMillis(timestamp int64) string {
	return time.UnixMilli(timestamp).UTC().Format(time.RFC3339)
}
