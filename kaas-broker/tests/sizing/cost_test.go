//go:build linux

package sizing

import (
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

const (
	mebibyte = 1 << 20
	// window is how long each load is measured.
	window = 8 * time.Second
)

// BenchmarkCost gives each load a new broker. The first result is that of an idle broker, and the
// others are what a load adds to the step before it.
func BenchmarkCost(b *testing.B) {
	var idle usage
	start := func(b *testing.B) *cluster { return startCluster(b, harness.Options{}) }
	b.Run("idle", func(b *testing.B) {
		idle = start(b).measure(b)
		idle.report(b, "")
	})
	if idle == (usage{}) {
		b.Skip("the other results are relative to BenchmarkCost/idle")
	}
	b.Run("1000 partitions", func(b *testing.B) {
		c := start(b)
		c.createTopics(b, 10, 100)
		c.measure(b).minus(idle).report(b, "")
	})
	b.Run("1000 connections", func(b *testing.B) {
		c := start(b)
		c.connect(b, 1000)
		c.measure(b).minus(idle).report(b, "")
	})
	b.Run("100 groups", func(b *testing.B) {
		c := start(b)
		c.createTopics(b, 1, 10)
		for group := range 100 {
			c.consume(b, group, 0)
		}
		c.awaitGroups(b)
		c.measure(b).minus(idle).report(b, "")
	})
	for _, t := range []struct {
		name             string
		perSecond, bytes int
	}{
		// The cost is not linear, because more batches share each sync and each fetch.
		{"100 small batches a second", 100, 1000},
		{"1000 small batches a second", 1000, 1000},
		{"50 MB a second in 100 batches", 100, 500_000},
	} {
		b.Run(t.name, func(b *testing.B) {
			c := start(b)
			c.createTopics(b, 1, 10)
			stop := c.produce(b, t.perSecond, t.bytes)
			produced := c.measure(b)
			c.consume(b, 0, 0)
			c.awaitGroups(b)
			consumed := c.measure(b)
			if _, onTime := stop(); onTime < 0.9 {
				b.Fatalf("the producers reached only %.0f%% of their rate", 100*onTime)
			}
			produced.minus(idle).report(b, "produce-")
			consumed.minus(produced).report(b, "consume-")
		})
	}
}

// usage is the peak resident memory of a broker, and its mean CPU use.
type usage struct{ mebibytes, millicores float64 }

func (u usage) minus(other usage) usage {
	return usage{u.mebibytes - other.mebibytes, u.millicores - other.millicores}
}

func (u usage) report(b *testing.B, prefix string) {
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(u.mebibytes, prefix+"MiB")
	b.ReportMetric(u.millicores, prefix+"millicores")
}

// measure returns the usage of the first broker during one window.
func (c *cluster) measure(b *testing.B) usage {
	broker := c.Brokers[0]
	time.Sleep(time.Second) // the work of the setup ends
	began, before := time.Now(), broker.CPUTime(b)
	time.Sleep(window)
	cores := (broker.CPUTime(b) - before).Seconds() / time.Since(began).Seconds()
	_, peak := broker.Memory(b)
	return usage{float64(peak) / mebibyte, 1000 * cores}
}
