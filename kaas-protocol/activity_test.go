package protocol

import (
	"testing"
	"time"
)

// BenchmarkActivity is what the rates add to each request of BenchmarkDispatchRoundTrip.
func BenchmarkActivity(b *testing.B) {
	now := time.Now()
	p, x := newPipeline(Limits{}, now), &exchange{sent: 100}
	for b.Loop() {
		p.countLocked(x, now)
	}
}
