package broker

import (
	"context"
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/dataplane"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// lateAppender is peer.Appender for the cluster, which serves its peers before the handlers exist.
type lateAppender struct{ handlers atomic.Pointer[api.Handlers] }

func (a *lateAppender) Append(ctx context.Context, to peer.Key, records batch.Batch) error {
	handlers := a.handlers.Load()
	if handlers == nil {
		return dataplane.ErrStarting
	}
	return handlers.Append(ctx, to, records)
}
