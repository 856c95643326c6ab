package api

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// answerCoverage serves the tagged field of a request for a list. Call it before the listing, and its
// result afterwards. It reports what was served at both times, because leaderships may change.
func (h *Handlers) answerCoverage(request, response *kmsg.Tags) (finish func()) {
	if h.Coverage == nil || !adminapi.Has(request) {
		return func() {}
	}
	coverage := h.Coverage()
	return func() {
		after := h.Coverage().Served
		coverage.Served = slices.DeleteFunc(coverage.Served, func(partition int) bool { return !slices.Contains(after, partition) })
		adminapi.Put(response, coverage)
	}
}
