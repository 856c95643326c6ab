package observe

import (
	"fmt"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// takeoverProblems shows the progress of long takeovers. Steps of 5% keep the message stable.
func (b *Broker) takeoverProblems(h *ownership.Health) (f findings) {
	for _, p := range h.Measuring {
		if topic, exists := b.Catalog.Snapshot().ByID(p.Key.Topic); exists && time.Since(p.Since) >= leaderGrace {
			f = append(f, declare.Problem{Kind: declare.PartitionsOffline, Topic: topic.Name, Partition: p.Key.Partition, Message: fmt.Sprintf(
				"partition %s-%d is being taken over: broker %d has measured %d%% of its %d segments, which is needed once after an upgrade or a repair",
				topic.Name, p.Key.Partition, b.Config.BrokerID, 20*p.Measured/p.Total*5, p.Total)})
		}
	}
	return f.abridged()
}
