package batch_test

import (
	"sync"
	"testing"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

func TestDecodeCounters(t *testing.T) {
	var counters batch.DecodeCounters
	var group sync.WaitGroup
	for range 4 {
		group.Go(func() {
			for range 100 {
				counters.Decoded(batch.SiteCompaction)
				counters.Reencoded(batch.SiteRecompress)
			}
		})
	}
	group.Wait()
	counters.Decoded("nobody knows this site")
	counts := counters.Snapshot()
	if counts[batch.SiteCompaction].Decoded != 400 || counts[batch.SiteRecompress].Reencoded != 400 {
		t.Errorf("counted %+v", counts)
	}
	if counts[batch.SiteTool].Decoded != 1 || counts[batch.SiteUpConvert] != (batch.Counts{}) {
		t.Errorf("unknown site: %+v", counts)
	}
	if len(counts) != 10 {
		t.Errorf("%d sites", len(counts))
	}
}

func TestNilDecodeCounters(t *testing.T) {
	var counters *batch.DecodeCounters
	counters.Decoded(batch.SiteTool)
	counters.Reencoded(batch.SiteTool)
	if got := counters.Snapshot(); got == nil || len(got) != 0 {
		t.Errorf("got %v", got)
	}
}
