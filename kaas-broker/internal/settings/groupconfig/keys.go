package groupconfig

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
)

const (
	keySessionTimeout     = "consumer.session.timeout.ms"
	keyHeartbeatInterval  = "consumer.heartbeat.interval.ms"
	keyAssignmentInterval = "consumer.assignment.interval.ms"

	keyOffsetReset            = "share.auto.offset.reset"
	keyDeliveryLimit          = "share.delivery.count.limit"
	keyShareHeartbeatInterval = "share.heartbeat.interval.ms"
	keyIsolationLevel         = "share.isolation.level"
	keyMaxLocks               = "share.partition.max.record.locks"
	keyLockDuration           = "share.record.lock.duration.ms"
	keyRenewEnable            = "share.renew.acknowledge.enable"
	keyShareSessionTimeout    = "share.session.timeout.ms"

	keyRecoveryLag               = "streams.acceptable.recovery.lag"
	keyStreamsAssignmentInterval = "streams.assignment.interval.ms"
	keyStreamsHeartbeatInterval  = "streams.heartbeat.interval.ms"
	keyInitialDelay              = "streams.initial.rebalance.delay.ms"
	keyRackAwareTags             = "streams.rack.aware.assignment.tags"
	keyStreamsSessionTimeout     = "streams.session.timeout.ms"
	keyTaskOffsetInterval        = "streams.task.offset.interval.ms"

	// StandbyReplicas is the number of standbys for each stateful task of a streams group.
	StandbyReplicas = "streams.num.standby.replicas"

	// DeadLetterTopic names a share group's dead-letter topic (KIP-1191).
	DeadLetterTopic = "errors.deadletterqueue.topic.name"
	// DeadLetterCopy gives each letter the key and the value of its record.
	DeadLetterCopy = "errors.deadletterqueue.copy.record.enable"

	noOffload = "No effect: kaas has no background threads for assignments."
)

// Key is one group key.
type Key struct {
	configdef.Definition
	// Broker is the broker key that has the default, and Min and Max are those that have the
	// bounds. Each may be empty.
	Broker, Min, Max string
}

var keys = []Key{
	bounded(keyAssignmentInterval, 0,
		"Minimum time between two computations of the group's assignment. With 0, each change is assigned at once."),
	bounded(keyHeartbeatInterval, 1,
		"Heartbeat interval that the coordinator gives to the group's members. It must be less than the session timeout."),
	bounded(keySessionTimeout, 1,
		"Time without a heartbeat after which a member is removed from the group. Members that use the classic protocol keep their own."),
	bounded("share.assignment.interval.ms", 0, "No effect: each change of a share group is assigned at once."),
	standalone(keyOffsetReset, configdef.TypeString, "latest", offsetReset,
		"Where a share group starts in a partition for which it has no start offset."),
	bounded(keyDeliveryLimit, 2, "Delivery attempts after which the share group gives up on a record."),
	bounded(keyShareHeartbeatInterval, 1,
		"Heartbeat interval that the coordinator gives to the share group's members. It must be less than the session timeout."),
	standalone(keyIsolationLevel, configdef.TypeString, "read_uncommitted", configdef.OneOf("read_committed", "read_uncommitted"),
		"With read_committed, the share group waits for open transactions and skips aborted records."),
	bounded(keyMaxLocks, 100, "Unfinished records in a partition at which the share group gets no new ones."),
	bounded(keyLockDuration, 1000, "Time that a member has to acknowledge a record before it is delivered again."),
	standalone(keyRenewEnable, configdef.TypeBoolean, "true", nil, "Whether members may renew their acquisition locks."),
	bounded(keyShareSessionTimeout, 1, "Time without a heartbeat after which a member is removed from the share group."),
	bounded(keyStreamsAssignmentInterval, 0, "Minimum time between two computations of the streams group's assignment."),
	bounded(keyStreamsHeartbeatInterval, 1,
		"Heartbeat interval that the coordinator gives to the streams group's members. It must be less than the session timeout."),
	number(keyInitialDelay, 0, "", "", "Time that the empty streams group waits for more members before it assigns tasks."),
	number(StandbyReplicas, 0, "", "group.streams.max.standby.replicas",
		"Number of standbys for each stateful task. It replaces the application's num.standby.replicas."),
	bounded(keyStreamsSessionTimeout, 1, "Time without a heartbeat after which a member is removed from the streams group."),
	standalone(DeadLetterCopy, configdef.TypeBoolean, "false", nil, "Whether a dead letter has the key and value of its record, and not only headers."),
	standalone(DeadLetterTopic, configdef.TypeString, "", notInternal,
		"Topic that gets a dead letter for each record that the share group rejects or delivers too often. Empty means none."),
	standalone("streams.assignor.name", configdef.TypeString, "sticky", nil, "No effect: the only assignor is sticky."),
	{Broker: "group." + keyRackAwareTags, Definition: configdef.Definition{
		Name: keyRackAwareTags, Type: configdef.TypeList, Doc: "Client tags that members are warned about if they lack them. They do not affect the assignment.",
	}},
}

// internalKeys are described only where they are set, as in Kafka.
var internalKeys = []Key{
	standalone("consumer.assignor.offload.enable", configdef.TypeBoolean, "true", nil, noOffload),
	standalone("share.assignor.offload.enable", configdef.TypeBoolean, "true", nil, noOffload),
	standalone(keyRecoveryLag, configdef.TypeLong, strconv.Itoa(defaultRecoveryLag), configdef.AtLeast(0),
		"Changelog lag at which a task counts as caught up. It is sent to the members, and does not affect the assignment."),
	standalone("streams.assignor.offload.enable", configdef.TypeBoolean, "true", nil, noOffload),
	standalone("streams.num.warmup.replicas", configdef.TypeInt, "2", configdef.AtLeast(0), "No effect: as in Kafka, the sticky assignor has no warm-up tasks."),
	standalone(keyTaskOffsetInterval, configdef.TypeInt, strconv.Itoa(defaultTaskOffsetMillis), configdef.AtLeast(1),
		"Interval at which the members of the streams group report the offsets of their tasks."),
}

var allKeys = slices.SortedFunc(slices.Values(slices.Concat(keys, internalKeys)), func(a, b Key) int { return strings.Compare(a.Name, b.Name) })

func isInternal(name string) bool {
	return slices.ContainsFunc(internalKeys, func(key Key) bool { return key.Name == name })
}

// Keys returns the group keys in alphabetical order, a fresh copy.
func Keys() []Key { return slices.Clone(allKeys) }

// Lookup fails with a *configdef.UnknownKeyError.
func Lookup(name string) (Key, error) {
	names := make([]string, 0, len(allKeys))
	for _, key := range allKeys {
		if key.Name == name {
			return key, nil
		}
		names = append(names, key.Name)
	}
	return Key{}, &configdef.UnknownKeyError{Kind: "group", Name: name, Nearest: configdef.Nearest(name, names)}
}

// bounded is a row for PROTOCOL.NAME, between group.PROTOCOL.min.NAME and group.PROTOCOL.max.NAME.
func bounded(name string, atLeast int64, doc string) Key {
	protocol, rest, _ := strings.Cut(name, ".")
	return number(name, atLeast, "group."+protocol+".min."+rest, "group."+protocol+".max."+rest, doc)
}

// number is a row whose default is the broker key group.NAME.
func number(name string, atLeast int64, lower, upper, doc string) Key {
	return Key{
		Definition: configdef.Definition{Name: name, Type: configdef.TypeInt, Check: configdef.AtLeast(atLeast), Doc: doc},
		Broker:     "group." + name, Min: lower, Max: upper,
	}
}

// standalone is a row for a key that has no broker key.
func standalone(name string, t configdef.Type, fallback string, check configdef.Check, doc string) Key {
	return Key{Definition: configdef.Definition{Name: name, Type: t, Default: fallback, Check: check, Doc: doc}}
}

// offsetResets has durations as in ISO 8601, with bounded numbers so that stored values stay short.
// It captures the days, hours, minutes and seconds.
var offsetResets = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(
		`^(?:earliest|latest|by_duration:(?i:P(?:(\d{1,14})D)?(?:T(?:(\d{1,15})H)?(?:(\d{1,17})M)?(?:(\d{1,18}(?:[.,]\d{0,9})?)S)?)?))$`)
})

func offsetReset(_ string, v configdef.Value) (string, string) {
	text := v.Text()
	if offsetResets().MatchString(text) && (text == "earliest" || text == "latest" || !strings.ContainsAny(text[len(text)-1:], "PpTt")) {
		return "", ""
	}
	return text, "Value must be earliest, latest or by_duration:PnDTnHnMn.nS"
}

func notInternal(_ string, v configdef.Value) (string, string) {
	if strings.HasPrefix(v.Text(), "__") {
		return v.Text(), "The name of a dead-letter topic must not start with '__'"
	}
	return "", ""
}
