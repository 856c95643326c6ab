package broker

import (
	"context"
	"net/http"

	"github.com/kaas-rs/kaas/kaas-broker/internal/statuspage"
)

// openStatusPage returns the page's handler for the health server, or nil if the page is off.
func (b *Broker) openStatusPage() http.Handler {
	if !b.config.Health.StatusPage {
		return nil
	}
	b.statusPage = new(statuspage.Page)
	return b.statusPage
}

// runStatusPage supplies the page with data until ctx ends.
func (b *Broker) runStatusPage(ctx context.Context) error {
	b.statusPage.Run(ctx, statuspage.Broker{Broker: b.observed}, b.cluster.PeerClient)
	return nil
}
