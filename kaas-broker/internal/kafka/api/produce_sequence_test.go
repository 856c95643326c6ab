package api_test

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kerr"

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
