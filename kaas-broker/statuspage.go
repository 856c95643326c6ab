package broker

import (
	"context"
	"net/http"
	"sync"

	"github.com/kaas-rs/kaas/kaas-broker/internal/statuspage"
)

// statusPageHandler returns the page's handler for the health server, or nil if the page is off.
func (b *Broker) statusPageHandler() http.Handler {
	if b.statusPage.Off {
		return nil
	}
	return b.statusPage
}

// runStatusPage logs new problems, and supplies the page with data if it is on, until ctx ends.
func (b *Broker) runStatusPage(ctx context.Context) error {
	var page sync.WaitGroup
	if !b.statusPage.Off {
		page.Go(func() { b.statusPage.Run(ctx, statuspage.Broker{Broker: b.observed}, b.cluster.PeerClient) })
	}
	b.observed.Problems.Log(ctx, b.log)
	page.Wait()
	return nil
}
