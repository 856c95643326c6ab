package api_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func TestProduceChecksEveryCompressedBatch(t *testing.T) {
	for name, settings := range map[string][]string{"default": nil, "auto": {"kaas.record.validation", "auto"}} {
		for codec := batch.Gzip; codec <= batch.Zstd; codec++ {
			t.Run(name+", "+codec.String(), func(t *testing.T) {
				b := newBench(t)
				b.topic("t", 1, settings...)
				now := time.Now().UnixMilli()
				expectCode(t, "a good batch", b.produce("t", 0, twoRecords(t, codec, now-20, now-10)).ErrorCode, nil)

				early := twoRecords(t, codec, now-5, now)
				early.SetMaxTimestamp(now - 5)
				expectCode(t, "too early a maximum timestamp", b.produce("t", 0, early).ErrorCode, nil)
				if found := ask[*kmsg.ListOffsetsResponse](b, listRequest(8, "t", 0, now)).Topics[0].Partitions[0]; found.Offset != 3 {
					t.Errorf("a search for the time of offset 3 finds %d", found.Offset)
				}

				const lastOffsetDeltaEnd, countEnd = 26, 60
				miscounted := twoRecords(t, codec, now, now)
				miscounted[lastOffsetDeltaEnd] = 2
				miscounted[countEnd] = 3
				miscounted.SetMaxTimestamp(now) // which renews the checksum
				b.conn = protocol.NewConn(protocol.ConnInfo{ID: "second", Listener: listenerName, Subject: *b.conn.Subject()})
				expectCode(t, "a good batch", b.produce("t", 0, twoRecords(t, codec, now, now)).ErrorCode, nil)
				expectCode(t, "a missing record", b.produce("t", 0, miscounted).ErrorCode, kerr.InvalidRecord)
			})
		}
	}
}

func twoRecords(t *testing.T, codec batch.Compression, first, second int64) batch.Batch {
	t.Helper()
	builder := batch.NewBuilder()
	builder.Compression = codec
	builder.Add(first, nil, []byte("first"))
	builder.Add(second, nil, []byte("second"))
	b, err := builder.Build()
	must.Succeed(t, err)
	return b
}
