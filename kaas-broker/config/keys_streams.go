package config

import "github.com/kaas-rs/kaas/kaas-broker/config/configdef"

const (
	keyStreamsDelay = "group.streams.initial.rebalance.delay.ms"
	keyStreamsSize  = "group.streams.max.size"
	keyStreamsTags  = "group.streams.rack.aware.assignment.tags"
)

// streamsKeys are the keys of streams groups (KIP-1071) that take effect, with Kafka's ranges.
var streamsKeys = []Key{
	served("group.streams.assignment.interval.ms", configdef.TypeInt, "1000", dynamic, configdef.AtLeast(0),
		"Minimum time between two computations of a streams group's assignment, unless the group sets streams.assignment.interval.ms."),
	groupBound("streams", "min", "assignment.interval.ms", "0", configdef.AtLeast(0)),
	groupBound("streams", "max", "assignment.interval.ms", "15000", configdef.AtLeast(0)),

	served("group.streams.heartbeat.interval.ms", configdef.TypeInt, "5000", static, configdef.AtLeast(1),
		"Heartbeat interval that the coordinator gives to members with group.protocol=streams, unless their group sets streams.heartbeat.interval.ms."),
	groupBound("streams", "min", "heartbeat.interval.ms", "5000", configdef.AtLeast(1)),
	groupBound("streams", "max", "heartbeat.interval.ms", "15000", configdef.AtLeast(1)),

	served("group.streams.session.timeout.ms", configdef.TypeInt, "45000", static, configdef.AtLeast(1),
		"Time without a heartbeat after which a member with group.protocol=streams is removed, unless its group sets streams.session.timeout.ms."),
	groupBound("streams", "min", "session.timeout.ms", "45000", configdef.AtLeast(1)),
	groupBound("streams", "max", "session.timeout.ms", "60000", configdef.AtLeast(1)),

	served(standbyKeys.value, configdef.TypeInt, "0", static, configdef.AtLeast(0),
		"Number of standbys for each stateful task of a streams group, unless the group sets streams.num.standby.replicas."),
	served(standbyKeys.max, configdef.TypeInt, "2", static, configdef.AtLeast(0),
		"Upper bound of group.streams.num.standby.replicas and of each group's streams.num.standby.replicas."),

	served(keyStreamsDelay, configdef.TypeInt, "3000", static, configdef.AtLeast(0),
		"Time that an empty streams group waits for more members before it assigns tasks, unless it sets streams.initial.rebalance.delay.ms."),
	served(keyStreamsSize, configdef.TypeInt, "2147483647", static, configdef.AtLeast(1),
		"Maximum number of members of a streams group."),
	served(keyStreamsTags, configdef.TypeList, "", static, nil,
		"Client tags that members of streams groups are warned about if they lack them, unless their group sets streams.rack.aware.assignment.tags. As in Kafka, tags do not affect the assignment."),
}
