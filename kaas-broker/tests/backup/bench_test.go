//go:build unix

package backup

import (
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// fill writes records of one size to the partitions of a topic in turn.
func fill(b *testing.B, client *kgo.Client, topic string, partitions, records, size int) {
	b.Helper()
	value := make([]byte, size)
	for i := range records {
		client.Produce(b.Context(), &kgo.Record{Topic: topic, Partition: int32(i % partitions), Value: value}, func(_ *kgo.Record, err error) {
			if err != nil {
				b.Error(err)
			}
		})
	}
	must.Succeed(b, client.Flush(b.Context()))
}

// waitsDuring returns the sorted latencies of a producer that sends one record each millisecond.
func waitsDuring(b *testing.B, client *kgo.Client, f func()) (waits []time.Duration) {
	var stop atomic.Bool
	var producer sync.WaitGroup
	producer.Go(func() {
		for i := int32(0); !stop.Load(); i++ {
			began := time.Now()
			if err := client.ProduceSync(b.Context(), &kgo.Record{Topic: "events", Partition: i % 30, Value: make([]byte, 100)}).FirstErr(); err != nil {
				b.Error(err)
			}
			waits = append(waits, time.Since(began))
			time.Sleep(time.Millisecond)
		}
	})
	f()
	stop.Store(true)
	producer.Wait()
	slices.Sort(waits)
	return waits
}

func BenchmarkProducerDuringSnapshot(b *testing.B) {
	bootstrap := harness.StartCluster(b, 3, harness.Options{}).Bootstrap()
	kaas(b, "topics create events -p 2000 --timeout 5m -b "+bootstrap)
	client := connect(b, bootstrap, kgo.ProducerLinger(0))
	fill(b, client, "events", 2000, 2000, 1000)
	waitsDuring(b, client, func() { time.Sleep(10 * time.Second) })
	for b.Loop() {
		began := time.Now()
		during := waitsDuring(b, client, func() { kaas(b, "snapshots create nightly --replace -b "+bootstrap) })
		took := time.Since(began)
		without := waitsDuring(b, client, func() { time.Sleep(took) })
		for name, waits := range map[string][]time.Duration{"during": during, "without": without} {
			b.ReportMetric(waits[len(waits)/2].Seconds()*1000, "p50-ms-"+name)
			b.ReportMetric(waits[len(waits)-1].Seconds()*1000, "max-ms-"+name)
		}
		b.ReportMetric(took.Seconds(), "snapshot-s")
	}
}

// stored is the size of the distinct files below dir.
func stored(b *testing.B, dir string) (bytes int64) {
	b.Helper()
	seen := map[uint64]bool{}
	_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err != nil {
			return nil //nolint:nilerr // the broker removes files meanwhile
		}
		if stat, _ := info.Sys().(*syscall.Stat_t); !seen[stat.Ino] && strings.HasSuffix(info.Name(), ".log") {
			seen[stat.Ino], bytes = true, bytes+info.Size()
		}
		return nil
	})
	return bytes
}

func BenchmarkBySize(b *testing.B) {
	for _, megabytes := range []int{100, 10_000} {
		b.Run(fmt.Sprint(megabytes, "MB"), func(b *testing.B) {
			broker := harness.Start(b, harness.Options{})
			at := " -b " + broker.Bootstrap()
			kaas(b, "topics create events -p 10"+at)
			fill(b, connect(b, broker.Bootstrap(), kgo.MaxBufferedRecords(100)), "events", 10, 2*megabytes, 500_000)
			before, spent := stored(b, broker.Dir()), map[string]time.Duration{}
			for i := 0; b.Loop(); i++ {
				for name, command := range map[string]string{"snapshot": "snapshots create s", "clone": "topics clone events c"} {
					began := time.Now()
					kaas(b, fmt.Sprint(command, i, at))
					spent[name] += time.Since(began)
				}
			}
			for name, total := range spent {
				b.ReportMetric(total.Seconds()*1000/float64(b.N), name+"-ms")
			}
			b.ReportMetric(float64(max(stored(b, broker.Dir())-before, 0)), "copied-B")
		})
	}
}
