package config

// ShareGroups is about share groups (KIP-932).
type ShareGroups struct {
	// SessionTimeout is the time without a heartbeat after which a member is removed.
	SessionTimeout Bounded
	// HeartbeatInterval is the interval that is sent to members. Its default is below that of
	// SessionTimeout.
	HeartbeatInterval Bounded
	// LockDuration is the time that a member has to acknowledge a record.
	LockDuration Bounded
	// DeliveryLimit is the number of delivery attempts after which a record is dropped.
	DeliveryLimit BoundedCount
	// MaxLocks is the number of unfinished records at which a share-partition acquires no new ones.
	MaxLocks BoundedCount
	// MaxSize is the maximum number of members of a group.
	MaxSize int
	// MaxSessions is the maximum number of share sessions on a broker.
	MaxSessions int
	// DeadLetterPrefix begins the names of dead-letter topics (KIP-1191). It may be empty.
	DeadLetterPrefix string
	// CreateDeadLetterTopics creates a missing dead-letter topic.
	CreateDeadLetterTopics bool
}

// BoundedCount is a number that each group may set for itself, from Min to Max.
type BoundedCount struct {
	Default, Min, Max int
}

var (
	shareSessionKeys   = groupBounds("share", "session.timeout.ms")
	shareHeartbeatKeys = groupBounds("share", "heartbeat.interval.ms")
	lockDurationKeys   = groupBounds("share", "record.lock.duration.ms")
	deliveryLimitKeys  = groupBounds("share", "delivery.count.limit")
	maxLocksKeys       = groupBounds("share", "partition.max.record.locks")
)

// ShareGroups is what holds for share groups under these values.
func (v Values) ShareGroups() ShareGroups {
	number := func(name string) int { return int(v.value(name).Int64()) }
	count := func(k boundedKeys) BoundedCount { return BoundedCount{number(k.value), number(k.min), number(k.max)} }
	return ShareGroups{
		SessionTimeout:    shareSessionKeys.bounded(v),
		HeartbeatInterval: shareHeartbeatKeys.bounded(v),
		LockDuration:      lockDurationKeys.bounded(v),
		DeliveryLimit:     count(deliveryLimitKeys),
		MaxLocks:          count(maxLocksKeys),
		MaxSize:           number("group.share.max.size"),
		MaxSessions:       number("group.share.max.share.sessions"),

		DeadLetterPrefix:       v.value(keyLetterPrefix).Text(),
		CreateDeadLetterTopics: v.value(keyLetterCreation).Bool(),
	}
}

func (b *builder) shareGroups() ShareGroups {
	b.checkGroupBounds(shareSessionKeys, shareHeartbeatKeys, lockDurationKeys, deliveryLimitKeys, maxLocksKeys)
	return b.values.ShareGroups()
}
