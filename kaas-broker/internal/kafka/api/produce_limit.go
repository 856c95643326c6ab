package api

import (
	"github.com/twmb/franz-go/pkg/kerr"
)

// refuseFull refuses a batch for a team that has reached its byte limit. Clients retry the error, as
// they do for a full volume.
func (p *pendingAppend) refuseFull(reason error) {
	if p.partition.Err() != nil {
		return // the append fails too, and sends the client to the new leader
	}
	p.err = refuse(kerr.KafkaStorageError, "%v", reason)
}
