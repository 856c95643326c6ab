package api

import (
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// refuseFull refuses a batch for a team that has reached its byte limit. Clients retry the error, as
// they do for a full volume.
func (p *pendingAppend) refuseFull(reason error) {
	if p.partition.Err() != nil {
		return // the append fails too, and sends the client to the new leader
	}
	p.err = refuse(kerr.KafkaStorageError, "%v", reason)
	// The next batch of a producer that the log does not know could overtake this one. For a known
	// producer, the log checks the order itself.
	if b := batch.Batch(p.sent.Records); isIdempotent(b) && !p.knowsProducer(b) {
		p.partition.NotVerified(b)
	}
}
