package api_test

import (
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func TestProduceChecksTheRecordsOfSomeCompressedBatches(t *testing.T) {
	const invalidRecord = 87
	type step struct {
		sent    string
		code    int16
		decoded uint64 // batches so far
	}
	for name, c := range map[string]struct {
		settings []string
		steps    []step
	}{
		"only the first":         {nil, []step{{"good", 0, 1}, {"good", 0, 1}, {"miscounted", 0, 1}}},
		"the first compressed":   {nil, []step{{"plain", 0, 0}, {"miscounted", invalidRecord, 1}}},
		"of each connection":     {nil, []step{{"good", 0, 1}, {"reconnect", 0, 1}, {"miscounted", invalidRecord, 2}}},
		"old ones":               {nil, []step{{"good", 0, 1}, {"old", 0, 2}, {"good", 0, 2}}},
		"after a refusal":        {nil, []step{{"miscounted", invalidRecord, 1}, {"good", 0, 2}, {"miscounted", invalidRecord, 3}}},
		"after a plain refusal":  {nil, []step{{"good", 0, 1}, {"plain miscounted", invalidRecord, 1}, {"good", 0, 2}}},
		"after a correction":     {nil, []step{{"good", 0, 1}, {"wrong maximum", 0, 2}, {"good", 0, 3}, {"good", 0, 4}}},
		"after new offsets":      {nil, []step{{"misnumbered", 0, 1}, {"good", 0, 2}}},
		"not on a new one":       {nil, []step{{"wrong maximum", 0, 1}, {"reconnect", 0, 1}, {"good", 0, 2}, {"good", 0, 2}}},
		"all":                    {[]string{"kaas.record.validation", "all"}, []step{{"good", 0, 1}, {"good", 0, 2}, {"miscounted", invalidRecord, 3}}},
		"log append time":        {[]string{"message.timestamp.type", "LogAppendTime"}, []step{{"wrong maximum", 0, 1}, {"good", 0, 1}}},
		"not for the same codec": {[]string{"compression.type", "gzip"}, []step{{"plain", 0, 0}, {"good", 0, 1}, {"good", 0, 1}}},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			b.topic("t", 1, c.settings...)
			for i, s := range c.steps {
				if s.sent == "reconnect" {
					b.conn = protocol.NewConn(protocol.ConnInfo{ID: "second", Listener: listenerName, Subject: *b.conn.Subject()})
					continue
				}
				code := b.produce("t", 0, sample(t, s.sent)).ErrorCode
				if decoded := b.decodes()[batch.SiteValidation].Decoded; code != s.code || decoded != s.decoded {
					t.Fatalf("step %d: error %d after %d decoded batches, want %+v", i, code, decoded, s)
				}
			}
		})
	}
}

// sample is a batch of two records.
func sample(t *testing.T, kind string) batch.Batch {
	t.Helper()
	const lastOffsetDeltaEnd, countEnd = 26, 60
	now := time.Now().UnixMilli()
	old, builder := now-(30*24*time.Hour).Milliseconds(), batch.NewBuilder()
	if kind != "plain" && kind != "plain miscounted" {
		builder.Compression = batch.Gzip
	}
	builder.Add(old, nil, []byte("first"))
	switch kind {
	case "old":
		builder.Add(old, nil, []byte("second"))
	case "misnumbered":
		builder.AddAt(2, now, nil, []byte("second"))
	default:
		builder.Add(now, nil, []byte("second"))
	}
	b, err := builder.Build()
	must.Succeed(t, err)
	claimed := b.MaxTimestamp()
	switch kind {
	case "miscounted", "plain miscounted":
		b[lastOffsetDeltaEnd], b[countEnd] = 2, 3
	case "misnumbered":
		b[lastOffsetDeltaEnd] = 1
	case "wrong maximum":
		claimed = old
	}
	b.SetMaxTimestamp(claimed) // and the checksum
	return b
}
