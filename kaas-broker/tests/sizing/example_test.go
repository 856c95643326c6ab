//go:build linux

package sizing

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// The medium example of docs/operate/sizing.md.
const (
	exampleLimit       = 768 * mebibyte
	exampleTopics      = 100 // each with one group
	examplePartitions  = 10
	exampleConnections = 1000
	exampleBatches     = 500
	exampleBatchBytes  = 40_000
)

// BenchmarkExample kills one of three brokers under the example's load. No other broker may run out
// of memory, and each acknowledged record must be read. It reports the busiest remaining broker.
func BenchmarkExample(b *testing.B) {
	c := startCluster(b, limited(b), limited(b), limited(b))
	c.AwaitBalance(b)
	c.createTopics(b, exampleTopics, examplePartitions)
	c.connect(b, exampleConnections)
	var groups []*atomic.Int64
	for topic := range exampleTopics {
		groups = append(groups, c.consume(b, topic, topic))
	}
	c.awaitGroups(b)
	stop := c.produce(b, exampleBatches, exampleBatchBytes)
	time.Sleep(window)

	c.Brokers[0].Kill(b)
	remaining := c.Brokers[1:]
	began, before := time.Now(), []time.Duration{remaining[0].CPUTime(b), remaining[1].CPUTime(b)}
	time.Sleep(2 * window)
	var busiest usage
	for i, broker := range remaining {
		cores := (broker.CPUTime(b) - before[i]).Seconds() / time.Since(began).Seconds()
		busiest.millicores = max(busiest.millicores, 1000*cores)
	}

	written, onTime := stop()
	written += int64(len(c.partitions))
	harness.Eventually(b, timeout, func() error {
		var read int64
		for _, group := range groups {
			read += group.Load()
		}
		if read < written {
			return fmt.Errorf("the groups have read %d of %d records", read, written)
		}
		return nil
	})
	for _, broker := range remaining {
		if status, exited := broker.Left(); exited {
			b.Fatalf("a broker has exited with status %d", status)
		}
		_, peak := broker.Memory(b)
		busiest.mebibytes = max(busiest.mebibytes, float64(peak)/mebibyte)
	}
	busiest.report(b, "")
	b.ReportMetric(100*onTime, "%-on-time")
	b.ReportMetric(float64(sizeOf(filepath.Join(c.Brokers[0].Dir(), "__cluster")))/mebibyte, "cluster-dir-MiB")
}

// limited returns the options of a broker that starts with the example's limit.
func limited(b *testing.B) harness.Options {
	container := harness.NewContainer(b, exampleLimit, 0)
	b.Cleanup(func() { b.Logf("peak bytes of the cgroup, with its page cache: %d", container.PeakMemory()) })
	return container.Options(b, harness.Options{})
}

// sizeOf adds up the files below a directory, except for those that are deleted meanwhile.
func sizeOf(dir string) (size int64) {
	filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
			size += info.Size()
		}
		return nil
	})
	return size
}
