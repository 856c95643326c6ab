package enginetest_test

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// Five requests are in flight, and each is followed by the next after a round trip. Without
// pace.Burst they stay in two commits that wait for each other.
func TestRequestsInFlightShareASlowSync(t *testing.T) {
	const requests, rounds = 5, 50
	synctest.Test(t, func(t *testing.T) {
		var syncs atomic.Int64
		b := newBench(t, faultfs.NewFault(vfs.NewMem(16<<20), func(op vfs.Op) error {
			switch {
			case op.After:
			case op.Kind == vfs.OpSync:
				syncs.Add(1)
				time.Sleep(16 * time.Millisecond)
			case op.Kind == vfs.OpCheck:
				time.Sleep(time.Millisecond)
			}
			return nil
		}), storage.Options{})
		b.config = storage.DefaultConfig()
		p := b.take()
		syncs.Store(0)
		var clients sync.WaitGroup
		for i := range requests {
			clients.Go(func() {
				for range rounds {
					time.Sleep(time.Millisecond + time.Duration(i)*100*time.Microsecond)
					appendDurable(t, p, stamped(t, time.Now().UnixMilli()))
				}
			})
		}
		clients.Wait()
		if got := syncs.Load(); got > rounds+5 {
			t.Errorf("%d syncs for %d rounds", got, rounds)
		}
	})
}
