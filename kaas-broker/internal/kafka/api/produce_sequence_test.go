package api_test

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

func TestSequenceErrorsNameTheirCause(t *testing.T) {
	for name, test := range map[string]struct {
		epoch    int16
		sequence int32
		want     string
	}{
		"gap":       {knownEpoch, 7, "producer 9 has sent sequence 7, but the partition expects 2"},
		"overlap":   {knownEpoch, 1, "producer 9 has sent sequence 1, but the partition expects 2"},
		"new epoch": {knownEpoch + 1, 2, "producer 9 begins epoch 2 at sequence 2, and not at 0"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newBench(t)
				prepareLog(b)
				as := func(b *batch.Builder) {
					b.ProducerID = knownProducer
					b.ProducerEpoch = test.epoch
					b.BaseSequence = test.sequence
				}
				row := b.produce("t", 0, build(t, as, "e"))
				expectCode(t, "produce", row.ErrorCode, kerr.OutOfOrderSequenceNumber)
				if row.ErrorMessage == nil {
					t.Fatal("the response has no message")
				}
				if !strings.Contains(*row.ErrorMessage, test.want) {
					t.Errorf("the message is %q, want %q", *row.ErrorMessage, test.want)
				}
			})
		})
	}
}

func TestReusedSequenceIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t)
		b.topic("t", 1)
		send := func(value string, compression batch.Compression) int16 {
			return b.produce("t", 0, build(t, func(b *batch.Builder) {
				b.ProducerID = 9
				b.ProducerEpoch = 0
				b.BaseSequence = 0
				b.Compression = compression
			}, value)).ErrorCode
		}
		expectCode(t, "original", send("a", batch.None), nil)
		expectCode(t, "other records", send("b", batch.None), kerr.OutOfOrderSequenceNumber)
		expectCode(t, "the same records, compressed", send("a", batch.Gzip), nil)
	})
}

func TestOnlyKafkaJSNeedNotRetryItsFirstBatch(t *testing.T) {
	for name, test := range map[string]struct {
		version     int16
		leaderEpoch int32
		want        *kerr.Error
	}{
		"KafkaJS":         {7, 0, nil},
		"Java 2.3":        {7, -1, kerr.NotEnoughReplicas},
		"a later version": {9, 0, kerr.NotEnoughReplicas},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newBench(t)
				b.topic("t", 1)
				send := func() int16 {
					data := build(t, func(b *batch.Builder) {
						b.ProducerID = 9
						b.ProducerEpoch = 0
						b.BaseSequence = 5
						b.LeaderEpoch = test.leaderEpoch
					}, "a")
					return ask[*kmsg.ProduceResponse](b, produceRequest(test.version, -1, "t", 0, data)).Topics[0].Partitions[0].ErrorCode
				}
				expectCode(t, "first attempt", send(), test.want)
				expectCode(t, "retry", send(), nil)
			})
		})
	}
}
