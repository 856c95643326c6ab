package config

import "github.com/kaas-rs/kaas/kaas-broker/config/configdef"

// shareKeys are the keys of share groups (KIP-932) that take effect, with Kafka's ranges.
var shareKeys = []Key{
	served("group.share.delivery.count.limit", configdef.TypeInt, "5", static, configdef.Between(2, 10),
		"Delivery attempts after which a share group drops a record, unless the group sets share.delivery.count.limit."),
	groupBound("share", "min", "delivery.count.limit", "2", configdef.Between(2, 5)),
	groupBound("share", "max", "delivery.count.limit", "10", configdef.Between(5, 25)),

	served("group.share.heartbeat.interval.ms", configdef.TypeInt, "5000", static, configdef.AtLeast(1),
		"Heartbeat interval that the coordinator gives to share consumers, unless their group sets share.heartbeat.interval.ms."),
	groupBound("share", "min", "heartbeat.interval.ms", "5000", configdef.AtLeast(1)),
	groupBound("share", "max", "heartbeat.interval.ms", "15000", configdef.AtLeast(1)),

	served("group.share.partition.max.record.locks", configdef.TypeInt, "2000", static, configdef.Between(100, 10_000),
		"Unfinished records in a partition at which a share group gets no new ones, unless the group sets share.partition.max.record.locks."),
	groupBound("share", "min", "partition.max.record.locks", "100", configdef.Between(100, 2000)),
	groupBound("share", "max", "partition.max.record.locks", "4000", configdef.Between(2000, 10_000)),

	served("group.share.record.lock.duration.ms", configdef.TypeInt, "30000", static, configdef.Between(1000, 3_600_000),
		"Time that a share consumer has to acknowledge a record, unless its group sets share.record.lock.duration.ms."),
	groupBound("share", "min", "record.lock.duration.ms", "15000", configdef.Between(1000, 30_000)),
	groupBound("share", "max", "record.lock.duration.ms", "60000", configdef.Between(30_000, 3_600_000)),

	served("group.share.session.timeout.ms", configdef.TypeInt, "45000", static, configdef.AtLeast(1),
		"Time without a heartbeat after which a share consumer is removed, unless its group sets share.session.timeout.ms."),
	groupBound("share", "min", "session.timeout.ms", "45000", configdef.AtLeast(1)),
	groupBound("share", "max", "session.timeout.ms", "60000", configdef.AtLeast(1)),

	served("group.share.max.share.sessions", configdef.TypeInt, "2000", static, configdef.AtLeast(1),
		"Maximum number of share sessions on a broker. A share consumer has one on each broker that it fetches from."),
	served("group.share.max.size", configdef.TypeInt, "200", static, configdef.Between(1, 1000),
		"Maximum number of members of a share group."),
}

// groupBound is the row for group.PROTOCOL.min.NAME or group.PROTOCOL.max.NAME.
func groupBound(protocol, side, name, fallback string, check configdef.Check) Key {
	bound := "Lower"
	if side == "max" {
		bound = "Upper"
	}
	groupKey := protocol + "." + name
	return served("group."+protocol+"."+side+"."+name, configdef.TypeInt, fallback, static, check,
		bound+" bound of group."+groupKey+" and of each group's "+groupKey+".")
}
