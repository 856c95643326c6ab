package delivery

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// Records routes the records that this broker produces itself to the leaders of their partitions.
type Records router[peer.Appender]

// Append implements peer.Appender for a partition that any broker leads. It tries once.
func (d Records) Append(ctx context.Context, to peer.Key, records batch.Batch) error {
	r := router[peer.Appender](d)
	address, known := r.address(to)
	if !known {
		return errNoLeader
	}
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	return r.at(address).Append(ctx, to, records)
}
