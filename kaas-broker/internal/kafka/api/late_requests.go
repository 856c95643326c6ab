package api

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// lastKafkaJSVersion is the highest version of EndTxn and TxnOffsetCommit that KafkaJS sends.
const lastKafkaJSVersion = 1

// withConnection lets the coordinator recognize a request that the network has delayed.
func withConnection(ctx context.Context, r *protocol.Request) context.Context {
	return coordinator.WithConnection(ctx, coordinator.Connection{
		ID:       r.Conn.ID(),
		Accepted: r.Conn.Accepted(),
		Retries:  retriesTransactionalRequests(r),
		Closed:   abandoned(ctx, r),
	})
}

// retriesTransactionalRequests is false for KafkaJS and kafka-go, which repeat neither EndTxn nor
// TxnOffsetCommit after a retriable error. Both lack a software name (KIP-511). kafka-go sends
// ApiVersions on each connection, and KafkaJS, which does not, has only old request versions.
func retriesTransactionalRequests(r *protocol.Request) bool {
	if software, _ := r.Conn.ClientSoftware(); software != "" {
		return true
	}
	return !r.Conn.Negotiated() && r.Header.Version > lastKafkaJSVersion
}
