package api

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
)

func TestSearchesAreBoundedPerVolume(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const count = 2000
		var searches volumeSearches
		var hung, healthy atomic.Int32
		recovered := make(chan struct{})
		for range count {
			searches.add("hung", func() {
				hung.Add(1)
				<-recovered
			})
			searches.add("healthy", func() { healthy.Add(1) })
			synctest.Wait()
		}
		if hung.Load() != searchesPerVolume || healthy.Load() != count {
			t.Errorf("%d searches began on the hung volume, and %d on the healthy one", hung.Load(), healthy.Load())
		}
		close(recovered)
		searches.wait()
		if hung.Load() != count {
			t.Errorf("%d of %d searches ran after the recovery", hung.Load(), count)
		}
	})
}
