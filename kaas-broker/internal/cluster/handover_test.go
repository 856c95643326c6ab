package cluster

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/fitness"
)

func TestRankIsExchanged(t *testing.T) {
	for rank := fitness.Fit; rank <= fitness.Barred; rank++ {
		w := httptest.NewRecorder()
		writeRank(w, rank)
		if got := readRank(w.Result()); got != rank {
			t.Errorf("rank %d is read as %d", rank, got)
		}
	}
	if got := readRank(&http.Response{StatusCode: http.StatusNotFound}); got != fitness.Barred {
		t.Errorf("a response without the header has the rank %d", got)
	}
}
