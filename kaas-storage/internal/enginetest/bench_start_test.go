package enginetest_test

import (
	"fmt"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// BenchmarkTakeoverSegments measures the takeover of a long log. The time per segment must not grow
// with their number.
func BenchmarkTakeoverSegments(b *testing.B) {
	for _, segments := range []int{1_000, 10_000} {
		b.Run(fmt.Sprint(segments), func(b *testing.B) {
			bench := newBench(b, vfs.NewMem(2<<30), storage.Options{RetentionInterval: -1})
			bench.config.SegmentBytes = 1
			p := bench.take()
			for range segments {
				appendDurable(b, p, payload(b, 10))
			}
			must.Succeed(b, p.Handover(b.Context()))
			for b.Loop() {
				must.Succeed(b, bench.take().Handover(b.Context()))
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*segments), "ns/segment")
		})
	}
}
