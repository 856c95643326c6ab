package slot_test

import (
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestZeroOptionsKeepEveryKey(t *testing.T) {
	for _, o := range []slot.Options{{DecodeCounters: &batch.DecodeCounters{}}, {TrimBytes: 1}, {}} {
		synctest.Test(t, func(t *testing.T) {
			v := newVolume(t, vfs.NewMem(64<<20))
			s, p, want := v.open(o)
			for i := range 100 {
				want[numbered(i%10)] = valueOf(i)
				put(t, s, numbered(i%10), valueOf(i))
			}
			synctest.Wait() // for trimming
			s.Close()
			p.Abandon()
			_, _, found := v.open(o)
			equal(t, found, want)
		})
	}
}
