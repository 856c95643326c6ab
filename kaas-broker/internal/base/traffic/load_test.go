package traffic_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/traffic"
	"github.com/kaas-rs/kaas/kaas-controller/active"
)

func TestMeterListsTheHeaviestPartitions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var meter traffic.Meter
		go func() { _ = meter.Run(t.Context()) }()
		for partition := range int32(200) {
			for range 10 { // one operation a second
				meter.Add(uuid.UUID{1}, partition, int64(partition))
			}
		}
		time.Sleep(active.LoadInterval + time.Second)
		load := meter.Latest()
		first := active.PartitionLoad{Key: active.Key{Topic: uuid.UUID{1}, Partition: 199}, Weight: 65536 + 199}
		if load.Total != 200*65536+199*100 || len(load.Heaviest) != 128 || load.Heaviest[0] != first || load.Heaviest[127].Partition != 72 {
			t.Errorf("load: %+v", load)
		}
		time.Sleep(active.LoadInterval)
		if load := meter.Latest(); load.Total != 0 || len(load.Heaviest) != 0 {
			t.Errorf("load of an idle broker: %+v", load)
		}
	})
}

func BenchmarkMeterAdd(b *testing.B) {
	var meter traffic.Meter
	b.ReportAllocs()
	for partition := int32(0); b.Loop(); partition++ {
		meter.Add(uuid.UUID{1}, partition%1000, 100)
	}
}
