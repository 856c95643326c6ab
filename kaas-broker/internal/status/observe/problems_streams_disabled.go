package observe

import (
	"fmt"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// streamsDisabled reports an application that was refused the Streams rebalance protocol. The Java
// client does not show the broker's reason.
func (b *Broker) streamsDisabled() []declare.Problem {
	group, recent := b.StreamsApps.Refused()
	if !recent || b.Config.Groups.Streams.Enabled {
		return nil
	}
	return []declare.Problem{{
		Kind: declare.StreamsGroupNotReady,
		Message: fmt.Sprintf("group %.100q was refused because group.protocol=streams is disabled: "+
			"add streams to group.coordinator.rebalance.protocols, or use group.protocol=classic", group),
	}}
}
