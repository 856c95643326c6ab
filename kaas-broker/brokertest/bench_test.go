package brokertest_test

import (
	"fmt"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// BenchmarkTakeovers measures the start of a single broker after a kill, and a failover. The time
// and the allocations per partition must not grow with the number of partitions.
func BenchmarkTakeovers(b *testing.B) {
	for _, partitions := range []int32{1_000, 10_000} {
		b.Run(fmt.Sprint("start/", partitions), func(b *testing.B) {
			measureTakeovers(b, partitions, func() ([]*brokertest.Broker, func()) {
				broker := brokertest.Start(b, brokertest.Memory(2<<30))
				broker.CreateTopic("t", partitions, nil)
				broker.Kill()
				return []*brokertest.Broker{broker}, broker.Start
			})
		})
		b.Run(fmt.Sprint("failover/", partitions), func(b *testing.B) {
			measureTakeovers(b, partitions/3, func() ([]*brokertest.Broker, func()) {
				cluster := brokertest.StartCluster(b, 3, brokertest.Memory(2<<30))
				cluster.CreateTopic("t", partitions, nil)
				return cluster.Brokers(), cluster.Broker(cluster.Controller().ID()%3 + 1).Kill
			})
		})
	}
}

// measureTakeovers counts the manifests that takeovers write. Polling the metadata for leaders would
// itself be quadratic.
func measureTakeovers(b *testing.B, takeovers int32, prepare func() (brokers []*brokertest.Broker, begin func())) {
	var allocated uint64
	for range b.N {
		b.StopTimer()
		brokers, begin := prepare()
		var written atomic.Int32
		done := make(chan struct{})
		for _, broker := range brokers {
			broker.HookFiles(func(op vfs.Op) error {
				if op.After && op.Kind == vfs.OpRename && strings.Contains(op.Name, "manifest") && written.Add(1) == takeovers {
					close(done)
				}
				return nil
			})
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		b.StartTimer()
		begin()
		<-done
		b.StopTimer()
		runtime.ReadMemStats(&after)
		allocated += after.TotalAlloc - before.TotalAlloc
		for _, broker := range brokers {
			broker.Kill()
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/float64(takeovers), "ns/partition")
	b.ReportMetric(float64(allocated)/float64(b.N)/float64(takeovers), "B/partition")
}
