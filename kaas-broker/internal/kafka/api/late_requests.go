package api

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// lastKafkaJSVersion is the highest version of EndTxn and TxnOffsetCommit that KafkaJS sends.
const lastKafkaJSVersion = 1

// withConnection lets the coordinator recognize a request that the network has delayed.
//
// KafkaJS repeats neither EndTxn nor TxnOffsetCommit after the coordinator's retriable error. It can
// only be recognized by what it lacks: a software name (KIP-511), and later request versions.
func withConnection(ctx context.Context, r *protocol.Request) context.Context {
	software, _ := r.Conn.ClientSoftware()
	return coordinator.WithConnection(ctx, coordinator.Connection{
		ID:       r.Conn.ID(),
		Accepted: r.Conn.Accepted(),
		Retries:  software != "" || r.Header.Version > lastKafkaJSVersion,
		Closed:   abandoned(ctx, r),
	})
}
