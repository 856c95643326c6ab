package broker

import (
	"context"
	"net/http"
	"sync"

	"github.com/kaas-rs/kaas/kaas-broker/internal/status/statuspage"
)

// statusPageHandler returns the page's handler for the health server, or nil if the page is off.
func (b *Broker) statusPageHandler() http.Handler {
	if b.statusPage.Off {
		return nil
	}
	return b.statusPage
}

// runStatusPage samples and logs problems, and supplies the page with data, until ctx ends.
func (b *Broker) runStatusPage(ctx context.Context) error {
	var work sync.WaitGroup
	work.Go(func() { b.observed.Sample(ctx) })
	work.Go(func() { b.observed.CompareSettings(ctx, b.settings.Values) })
	if !b.statusPage.Off {
		source := statuspage.Broker{Broker: b.observed, Settings: b.settings.Values}
		work.Go(func() { b.statusPage.Run(ctx, source, b.cluster.PeerClient) })
	}
	b.observed.Problems.Log(ctx, b.log)
	work.Wait()
	return nil
}
