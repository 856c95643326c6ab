package api_test

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// withoutItsEnd returns a batch of three offsets, of which compaction has left only the first.
func withoutItsEnd(t *testing.T, codec batch.Compression) batch.Batch {
	const lastOffsetDeltaAt, checksumAt, attributesAt = 23, 17, 21
	builder := batch.NewBuilder()
	builder.Compression = codec
	builder.Add(1000, []byte("key"), []byte("value"))
	b, err := builder.Build()
	must.Succeed(t, err)
	binary.BigEndian.PutUint32(b[lastOffsetDeltaAt:], 2)
	binary.BigEndian.PutUint32(b[checksumAt:], crc32.Checksum(b[attributesAt:], crc32.MakeTable(crc32.Castagnoli)))
	return b
}

func TestOldFetchReadsOnAfterTheCompactedEndOfABatch(t *testing.T) {
	b := newBench(t)
	for _, codec := range []batch.Compression{batch.None, batch.Gzip, batch.Snappy, batch.Lz4} {
		topic := b.topic(fmt.Sprint("t", int(codec)), 1)
		compacted := withoutItsEnd(t, codec)
		marker, err := batch.NewMarkerBatch(batch.Marker{}, 5, 0, 1000)
		must.Succeed(t, err)
		// The log has records at the offsets 0 and 7, and ends at 10.
		for _, stored := range []batch.Batch{compacted, compacted.Emptied(nil), marker, withoutItsEnd(t, codec)} {
			ticket, err := b.partition(topic, 0).Append(stored, storage.AppendOptions{Sync: true})
			must.Succeed(t, err)
			must.Succeed(t, ticket.WaitDurable(t.Context()))
		}
		for version := range int16(4) {
			for _, limit := range []int{len(compacted) + len(marker), 1 << 20} {
				for offset, want := range []int64{0, 7, 7, 7, 7, 7, 7, 7, -1, -1} {
					request := fetchRequest(version, topic, 0, int64(offset))
					request.MaxWaitMillis = 0
					request.Topics[0].Partitions[0].PartitionMaxBytes = int32(limit)
					row := b.fetch(request).Topics[0].Partitions[0]
					got := int64(-1)
					if len(row.RecordBatches) > 0 {
						got = int64(binary.BigEndian.Uint64(row.RecordBatches))
					}
					if row.ErrorCode != 0 || got != want {
						t.Errorf("%v, v%d, %d bytes from offset %d: got offset %d and error %d, want offset %d", codec, version, limit, offset, got, row.ErrorCode, want)
					}
				}
			}
		}
	}
}
