package cluster

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/fitness"
)

// v0.0.5 reads and writes only the status, and resigns only when it is Impaired.
func TestRankIsExchangedWithEveryRelease(t *testing.T) {
	for rank := fitness.Fit; rank <= fitness.Barred; rank++ {
		w := httptest.NewRecorder()
		writeRank(w, rank)
		if got := readRank(w.Result()); got != rank {
			t.Errorf("rank %d is read as %d", rank, got)
		}
		older := readRank(&http.Response{StatusCode: w.Code})
		if (w.Code == http.StatusNoContent) != (rank < fitness.Impaired) || older < rank || (older < fitness.Impaired) != (rank < fitness.Impaired) {
			t.Errorf("rank %d has the status %d, which alone is read as %d", rank, w.Code, older)
		}
	}
	if got := readRank(&http.Response{StatusCode: http.StatusNotFound}); got != fitness.Barred {
		t.Errorf("v0.0.4 has the rank %d", got)
	}
}
