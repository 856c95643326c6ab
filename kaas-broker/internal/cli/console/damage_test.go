package console

import (
	"encoding/binary"
	"hash/crc32"
	"io"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The errors come from franz-go's parser, so an update that rewords one fails here.
func TestDamagedBatchesAreRecognized(t *testing.T) {
	const length, crcAt = 49, 17 // of a batch without records
	for name, b := range map[string]kmsg.RecordBatch{
		"checksum":        {Magic: 2, Length: length, CRC: 1},
		"length":          {Magic: 2, Length: length - 1},
		"magic":           {Magic: 7, Length: length},
		"older magic":     {Magic: 1, Length: length},
		"negative count":  {Magic: 2, Length: length, NumRecords: -1},
		"missing records": {Magic: 2, Length: length, NumRecords: 1},
	} {
		raw := b.AppendTo(nil)
		if b.CRC == 0 {
			binary.BigEndian.PutUint32(raw[crcAt:], crc32.Checksum(raw[crcAt+4:], crc32.MakeTable(crc32.Castagnoli)))
		}
		response := &kmsg.FetchResponseTopicPartition{RecordBatches: raw}
		parsed, _ := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{}, response, kgo.DefaultDecompressor(), nil)
		if parsed.Err == nil || !isDamage(parsed.Err) {
			t.Errorf("%s: %v is not taken for damage", name, parsed.Err)
		}
	}
	for _, err := range []error{kerr.KafkaStorageError, kerr.NotLeaderForPartition, io.ErrUnexpectedEOF} {
		if isDamage(err) {
			t.Errorf("%v is taken for damage", err)
		}
	}
}
