package api

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
)

// leaderHint is the leader that is returned to a client that asked the wrong broker, or with the
// wrong epoch (KIP-951). The client then skips the metadata refresh.
type leaderHint struct {
	leader kmsg.MetadataResponseBroker
	epoch  int32
}

// leaderHint finds the leader to name for a partition, or returns false if there is none.
//
// Java ignores an epoch that is not above the one it knows. While the next leader has not taken the
// partition yet, the last epoch + 1 is returned: each takeover raises it, and a fenced leader that
// keeps the partition takes it over again, so the true one is not lower. The next leader also names
// itself: franz-go then retries after its backoff, but without a hint it waits up to 5 s for metadata.
func (h *Handlers) leaderHint(listener string, topic *catalog.Topic, partition int32) (leaderHint, bool) {
	led := h.Cluster.Leader(topic, partition)
	node, epoch := led.Leader, led.Epoch
	if node == NoBroker {
		if led.Epoch < 0 {
			return leaderHint{}, false
		}
		node, epoch = led.Assigned, led.Epoch+1
	}
	leader, reached := h.endpointOf(node, listener)
	return leaderHint{leader, epoch}, reached
}
