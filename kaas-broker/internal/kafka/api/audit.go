package api

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/audit"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// auditChanges has the administrative routes log their changes. It lies inside the forwarding, so
// only the broker that executes a request logs it.
func (h *Handlers) auditChanges(table Table) {
	for i, route := range table {
		if !audit.IsAdministrative(route.Key) {
			continue
		}
		table[i].Audit = h.Audit.Changed
		table[i].Start = func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
			request, finish := r.Message, route.Start(ctx, r)
			return func(ctx context.Context) (protocol.Reply, error) {
				reply, err := finish(ctx)
				if err != nil && route.Uncertain != nil {
					h.Audit.Changed(r.Conn, request, route.Uncertain(request))
				} else {
					h.Audit.Changed(r.Conn, request, reply.Message)
				}
				return reply, err
			}
		}
	}
}
