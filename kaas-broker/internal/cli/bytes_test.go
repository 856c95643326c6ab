package cli_test

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestFilesAreReadBackByteForByte(t *testing.T) {
	t.Parallel()
	b := brokertest.Start(t)
	b.CreateTopic("t", 1, nil)
	sh, noise := clitest.NewShell(t, b.Addr()), make([]byte, 1<<16)
	rand.NewChaCha8([32]byte{}).Read(noise)
	for _, content := range []string{"", "\n", "\x0a\x03ada\x0d\x00", "\ufeffa\r\nb\r\n\x1a", "\xff\xfea\x00", "a\x00b\x00", string(noise)} {
		sh.Stdin = content
		sh.Expect("produce -t t --file - --file '"+write(t, content)+"'", 0, "2 records written", "!warning")
		if got := sh.Run("consume -t t -e --last 2 -o raw").Stdout; got != content+content {
			t.Errorf("wrote %.40q twice, and read %.80q", content, got)
		}
		var record struct {
			Value       *string
			ValueBase64 []byte
		}
		must.Succeed(t, json.Unmarshal([]byte(sh.Run("consume -t t -e --last 1 -o json").Stdout), &record))
		if record.Value == nil && (record.ValueBase64 == nil || string(record.ValueBase64) != content) || record.Value != nil && *record.Value != content {
			t.Errorf("wrote %.40q, and JSON differs", content)
		}
	}
	sh.Expect("produce -t t a -H \xff=\xfe", 0)
	sh.Expect("consume -t t -e --last 1 -o json", 0, `"keyBase64":"/w==","valueBase64":"/g=="`)
}

func TestTheTopicLimitsARecord(t *testing.T) {
	t.Parallel()
	const limit, overhead = 3 << 20, 74 // of a batch with one record of this size
	b := brokertest.Start(t)
	b.CreateTopic("t", 1, map[string]string{"max.message.bytes": fmt.Sprint(limit)})
	sh, largest := clitest.NewShell(t, b.Addr()), strings.Repeat("x", limit-overhead)
	sh.Stdin = "a\n" + largest + "\n" + largest + "\nb\n" + largest + "x\nc\n"
	sh.Expect("produce -t t", 1, "record 5: MESSAGE_TOO_LARGE", "max.message.bytes", "4 records written")
	sh.Stdin = largest
	sh.Expect("produce -t t --file -", 0)
	if got := sh.Run("consume -t t -e -o raw").Stdout; got != "a"+largest+largest+"b"+largest {
		t.Errorf("read %d bytes", len(got))
	}
}

func TestAnyTimestampIsPrintedAsStored(t *testing.T) {
	t.Parallel()
	b := brokertest.Start(t)
	b.CreateTopic("t", 1, map[string]string{"retention.ms": "-1", "message.timestamp.after.max.ms": fmt.Sprint(int64(math.MaxInt64))})
	sh, client := clitest.NewShell(t, b.Addr()), producer(t, b)
	for _, stamp := range []int64{-1, 0, 1798682400, 1798682400123456, 1798682400123456789, math.MaxInt64} {
		// The client would convert a record's time.
		record := kmsg.Record{Length: 6}
		batch := kmsg.RecordBatch{
			Length: 49 + 7, Magic: 2, FirstTimestamp: stamp, MaxTimestamp: stamp, ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1,
			NumRecords: 1, Records: record.AppendTo(nil),
		}
		encoded := batch.AppendTo(nil)
		binary.BigEndian.PutUint32(encoded[17:], crc32.Checksum(encoded[21:], crc32.MakeTable(crc32.Castagnoli)))
		metadata, err := (&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: new("t")}}}).RequestWith(t.Context(), client)
		must.Succeed(t, err)
		_, err = (&kmsg.ProduceRequest{Acks: -1, Topics: []kmsg.ProduceRequestTopic{{
			Topic: "t", TopicID: metadata.Topics[0].TopicID, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: encoded}},
		}}}).RequestWith(t.Context(), client)
		must.Succeed(t, err)
		sh.Expect("consume -t t -e --last 1 --property print.timestamp=true", 0, fmt.Sprint("CreateTime:", stamp, " null"))
		sh.Expect("consume -t t -e --last 1 -o json", 0, fmt.Sprint(`"timestamp":`, stamp, ","))
	}
}
