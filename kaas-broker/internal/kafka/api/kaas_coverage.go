package api

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// answerCoverage serves the tagged field of a request for a list. Call it before the listing, and its
// result afterwards. It reports the lower of the two counts, because leaderships may change between.
func (h *Handlers) answerCoverage(request, response *kmsg.Tags) (finish func()) {
	if h.Coverage == nil || !adminapi.Has(request) {
		return func() {}
	}
	before := h.Coverage()
	return func() {
		adminapi.Put(response, adminapi.Coverage{Served: min(before.Served, h.Coverage().Served), Total: before.Total})
	}
}
