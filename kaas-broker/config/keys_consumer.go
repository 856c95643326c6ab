package config

import (
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
)

const (
	keyProtocols = "group.coordinator.rebalance.protocols"
	keyAssignors = "group.consumer.assignors"
	keyMigration = "group.consumer.migration.policy"
)

// consumerKeys are the keys of the consumer group protocol (KIP-848) that Kafka 3.7 already had.
// Their defaults are those of Kafka 4.3.1.
var consumerKeys = []Key{
	served(keyAssignors, configdef.TypeList, "uniform,range", static, nil,
		"Server-side assignors that members may choose with group.remote.assignor: uniform and range, by name or by Kafka's class name. The first is the default. kaas cannot load custom classes."),
	served("group.consumer.heartbeat.interval.ms", configdef.TypeInt, "5000", static, configdef.AtLeast(1),
		"Heartbeat interval that the coordinator gives to members with group.protocol=consumer, unless their group sets consumer.heartbeat.interval.ms."),
	served("group.consumer.max.heartbeat.interval.ms", configdef.TypeInt, "15000", static, configdef.AtLeast(1),
		"Upper bound of group.consumer.heartbeat.interval.ms and of each group's consumer.heartbeat.interval.ms."),
	served("group.consumer.max.session.timeout.ms", configdef.TypeInt, "60000", static, configdef.AtLeast(1),
		"Upper bound of group.consumer.session.timeout.ms and of each group's consumer.session.timeout.ms."),
	served("group.consumer.max.size", configdef.TypeInt, "2147483647", static, configdef.AtLeast(1),
		"Maximum number of members of a group that uses the consumer group protocol. Classic groups follow group.max.size."),
	served("group.consumer.min.heartbeat.interval.ms", configdef.TypeInt, "5000", static, configdef.AtLeast(1),
		"Lower bound of group.consumer.heartbeat.interval.ms and of each group's consumer.heartbeat.interval.ms."),
	served("group.consumer.min.session.timeout.ms", configdef.TypeInt, "45000", static, configdef.AtLeast(1),
		"Lower bound of group.consumer.session.timeout.ms and of each group's consumer.session.timeout.ms."),
	served("group.consumer.session.timeout.ms", configdef.TypeInt, "45000", static, configdef.AtLeast(1),
		"Time without a heartbeat after which a member with group.protocol=consumer is removed, unless its group sets consumer.session.timeout.ms."),
	served(keyProtocols, configdef.TypeList, "classic,consumer,streams", static, rebalanceProtocols,
		"Group protocols that clients may use. It must contain classic. The value share has no effect."),
}

// newerConsumerKeys are the keys of that protocol that came after Kafka 3.7.
var newerConsumerKeys = []Key{
	served("group.consumer.assignment.interval.ms", configdef.TypeInt, "1000", dynamic, configdef.AtLeast(0),
		"Minimum time between two computations of a group's assignment, unless the group sets consumer.assignment.interval.ms. With 0, each change is assigned at once."),
	served("group.consumer.max.assignment.interval.ms", configdef.TypeInt, "15000", static, configdef.AtLeast(0),
		"Upper bound of group.consumer.assignment.interval.ms and of each group's consumer.assignment.interval.ms."),
	served("group.consumer.min.assignment.interval.ms", configdef.TypeInt, "0", static, configdef.AtLeast(0),
		"Lower bound of group.consumer.assignment.interval.ms and of each group's consumer.assignment.interval.ms."),
	served(keyMigration, configdef.TypeString, "bidirectional", static, migrationPolicy,
		"Directions in which a group with members may change its protocol: upgrade (classic to consumer), downgrade, bidirectional or disabled. An empty group can always change it."),
	served("group.consumer.regex.refresh.interval.ms", configdef.TypeInt, "600000", static, configdef.AtLeast(10_000),
		"Interval at which the regular expressions of subscriptions are resolved again although no topic or ACL has changed."),
}

func rebalanceProtocols(name string, v configdef.Value) (string, string) {
	if offending, reason := configdef.EachOf("consumer", "classic", "share", "streams")(name, v); reason != "" {
		return offending, reason
	}
	if !slices.Contains(v.List(), "classic") {
		return v.Text(), "Disabling the 'classic' protocol is not supported"
	}
	return "", ""
}

func migrationPolicy(_ string, v configdef.Value) (string, string) {
	if slices.Contains([]string{"bidirectional", "upgrade", "downgrade", "disabled"}, strings.ToLower(v.Text())) {
		return "", ""
	}
	return v.Text(), "String must be one of (case insensitive): DISABLED, DOWNGRADE, UPGRADE, BIDIRECTIONAL"
}
