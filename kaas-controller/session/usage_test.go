package session

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/active"
)

func TestOnlyChangedSizesAreSentUntilTheIntervalEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var sent sentSizes
		topic := uuid.New()
		sizes := []active.PartitionSize{{Key: active.Key{Topic: topic}}, {Key: active.Key{Topic: topic, Partition: 1}, Epoch: 3, Bytes: 5, Padding: 2}}
		expect := func(want []active.PartitionSize) {
			t.Helper()
			if got, err := decodeSizes(sent.encode(sizes)); err != nil || !slices.Equal(got, want) {
				t.Errorf("sent %v, %v; want %v", got, err, want)
			}
		}
		expect(sizes)
		expect(nil)
		sizes[1].Bytes++
		expect(sizes[1:])
		time.Sleep(active.SizeInterval)
		expect(sizes)
	})
}
