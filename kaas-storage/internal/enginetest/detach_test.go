package enginetest_test

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
)

func TestDetachDropsTheRemoteStateOnlyIfAllRecordsAreLocal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTiered(t)
		f.upload(1000, 2000)
		if err := f.Detach(t.Context()); !errors.Is(err, errors.ErrUnsupported) || !f.Tiers().Remote {
			t.Fatalf("with evicted records: %+v, error %v", f.Tiers(), err)
		}
		_, err := f.DeleteRecords(t.Context(), f.Tiers().LocalStart)
		must.Succeed(t, err)
		must.Succeed(t, f.Detach(t.Context()))
		f.Abandon()
		if f.take(); f.Tiers().Remote {
			t.Errorf("after the next takeover: %+v", f.Tiers())
		}
	})
}
