package usage_test

import (
	"slices"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/usage"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
)

func TestSizeOf(t *testing.T) {
	got := usage.SizeOf(3*mib+16, slices.Values([]int64{0, 9, 3 * mib}))
	if want := (usage.Size{Bytes: 5*mib + 7, Padding: 2*mib - 9}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
}

func TestRestartsDoNotFillATeam(t *testing.T) {
	play(t, single, func(s *site) {
		s.do("topics create shop.orders shop.deleted -p 2")
		for range 7 {
			s.expectFull("shop.orders", false) // writes to each partition
			s.expectFull("shop.deleted", false)
			testcluster.During(time.Second, s.Crash(1))
			time.Sleep(20 * time.Second)
			s.probe = s.client()
		}
		s.do("topics delete shop.deleted")
		s.expectDeleted("shop.deleted")
		s.expectFull("shop.orders", false)
	})
}

func TestPaddingRefusesRecordsButPurgesNothing(t *testing.T) {
	inBothModes(t, func(s *site) {
		s.setLimit("shop", 2*mib)
		s.fill("shop.live", 100*kib)
		for i, name := range []string{"shop.first", "shop.second"} {
			s.fill(name, kib, "segment.bytes=1500")
			must.Succeed(s.t, s.write(name, 0, kib))
			must.Succeed(s.t, s.write(name, 0, kib))
			s.expectFull("shop.live", true)
			s.expect("status", 0, "It stores only 10")
			s.do("topics delete " + name)
			s.expectDeleted("shop.first", name)
			s.expectFull("shop.live", i > 0) // the first has used the allowance
		}
	})
}
