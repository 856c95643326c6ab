package observe

import (
	"fmt"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

// streamsDisabled reports an application that was refused the Streams rebalance protocol. The Java
// client does not show the broker's reason.
func (b *Broker) streamsDisabled() []declare.Problem {
	group, recent := b.StreamsApps.Refused()
	var remedy string
	switch {
	case !recent:
		return nil
	case !b.Config.Groups.Streams.Enabled:
		remedy = "add streams to group.coordinator.rebalance.protocols"
	case b.Format.Writable() < clusterdir.StreamsLevel:
		remedy = fmt.Sprintf("raise the format level with kaas format-level set %d", clusterdir.StreamsLevel)
	default:
		return nil
	}
	return []declare.Problem{{
		Kind:    declare.StreamsGroupNotReady,
		Message: fmt.Sprintf("group %.100q was refused because group.protocol=streams is disabled: %s, or use group.protocol=classic", group, remedy),
	}}
}
