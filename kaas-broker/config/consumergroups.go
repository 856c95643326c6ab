package config

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
)

// ConsumerGroups is about groups that use the consumer group protocol (KIP-848).
type ConsumerGroups struct {
	// Enabled is false if the settings turn the protocol off.
	Enabled bool
	// SessionTimeout is the time without a heartbeat after which a member is removed.
	SessionTimeout Bounded
	// HeartbeatInterval is the interval that is sent to members. Its default is below that of
	// SessionTimeout.
	HeartbeatInterval Bounded
	// AssignmentInterval is the minimum time between two computations of a group's assignment.
	AssignmentInterval Bounded
	// MaxSize is the maximum number of members of a group.
	MaxSize int
	// Upgrade and Downgrade allow a group with members to migrate from the classic protocol, and
	// back to it.
	Upgrade, Downgrade bool
	// RegexRefreshInterval is the longest time for which a resolved regular expression is kept.
	RegexRefreshInterval time.Duration

	assignors string // separated by commas: a slice would make Groups incomparable
}

// Assignors returns the names of the server-side assignors, "uniform" or "range", the default
// first.
func (c ConsumerGroups) Assignors() []string {
	return strings.FieldsFunc(c.assignors, func(r rune) bool { return r == ',' })
}

// Bounded is a duration that each group may set for itself, from Min to Max.
type Bounded struct {
	Default, Min, Max time.Duration
}

// Clamp returns the duration within the bounds that is nearest to d.
func (b Bounded) Clamp(d time.Duration) time.Duration { return min(max(d, b.Min), b.Max) }

// ConsumerGroups is what holds for the consumer group protocol under these values.
func (v Values) ConsumerGroups() ConsumerGroups {
	migration := strings.ToLower(v.value(keyMigration).Text())
	assignors, _ := assignorNames(v.value(keyAssignors)) // Load refuses invalid ones
	return ConsumerGroups{
		Enabled:              slices.Contains(v.value(keyProtocols).List(), "consumer"),
		SessionTimeout:       sessionTimeoutKeys.bounded(v),
		HeartbeatInterval:    heartbeatIntervalKeys.bounded(v),
		AssignmentInterval:   assignmentIntervalKeys.bounded(v),
		MaxSize:              int(v.value("group.consumer.max.size").Int64()),
		Upgrade:              migration == "bidirectional" || migration == "upgrade",
		Downgrade:            migration == "bidirectional" || migration == "downgrade",
		RegexRefreshInterval: v.value("group.consumer.regex.refresh.interval.ms").Milliseconds(),
		assignors:            strings.Join(assignors, ","),
	}
}

func (b *builder) consumerGroups() ConsumerGroups {
	if _, err := assignorNames(b.values.value(keyAssignors)); err != nil {
		b.reject(b.origin(keyAssignors), err)
	}
	b.checkGroupBounds(sessionTimeoutKeys, heartbeatIntervalKeys, assignmentIntervalKeys)
	return b.values.ConsumerGroups()
}

// checkGroupBounds checks the keys of a group protocol.
func (b *builder) checkGroupBounds(session, heartbeat boundedKeys, others ...boundedKeys) {
	for _, keys := range append([]boundedKeys{session, heartbeat}, others...) {
		if err := keys.check(b.values); err != nil {
			b.rejectFirstSet(err, keys.names())
			return
		}
	}
	if b.integer(heartbeat.value) >= b.integer(session.value) {
		err := &configdef.ValueError{Name: heartbeat.value, Value: b.text(heartbeat.value), Reason: "Value must be less than " + session.value}
		b.rejectFirstSet(err, slices.Concat(heartbeat.names(), session.names()))
	}
}

// rejectFirstSet blames one of the keys that contradict each other. The defaults agree, so one is set.
func (b *builder) rejectFirstSet(err error, keys []string) {
	b.reject(b.origin(keys[slices.IndexFunc(keys, b.values.Set)]), err)
}

// assignorNames replaces Kafka's class names with the assignors' names.
func assignorNames(value configdef.Value) ([]string, error) {
	const classes = "org.apache.kafka.coordinator.group.assignor."
	var names []string
	for _, element := range value.List() {
		switch element {
		case "uniform", classes + "UniformAssignor":
			element = "uniform"
		case "range", classes + "RangeAssignor":
			element = "range"
		default:
			return nil, &configdef.ValueError{Name: keyAssignors, Value: element, Reason: "kaas has the assignors uniform and range, and cannot load classes"}
		}
		if !slices.Contains(names, element) {
			names = append(names, element)
		}
	}
	if len(names) == 0 {
		return nil, &configdef.ValueError{Name: keyAssignors, Reason: "The list must not be empty"}
	}
	return names, nil
}

// boundedKeys are the keys of a Bounded. Without a key, the lower bound is 0.
type boundedKeys struct{ value, min, max string }

var (
	sessionTimeoutKeys     = groupBounds("consumer", "session.timeout.ms")
	heartbeatIntervalKeys  = groupBounds("consumer", "heartbeat.interval.ms")
	assignmentIntervalKeys = groupBounds("consumer", "assignment.interval.ms")
)

func groupBounds(protocol, name string) boundedKeys {
	prefix := "group." + protocol + "."
	return boundedKeys{prefix + name, prefix + "min." + name, prefix + "max." + name}
}

func (k boundedKeys) names() []string { return []string{k.value, k.min, k.max} }

// bounded clamps the default: a dynamic value may be older than this broker's bounds.
func (k boundedKeys) bounded(v Values) Bounded {
	b := Bounded{Min: v.value(k.min).Milliseconds(), Max: v.value(k.max).Milliseconds()}
	b.Default = b.Clamp(v.value(k.value).Milliseconds())
	return b
}

func (k boundedKeys) check(v Values) error {
	value, lower, upper := v.value(k.value), v.value(k.min), v.value(k.max)
	var reason string
	switch {
	case value.Int64() < lower.Int64():
		reason = fmt.Sprintf("Value must be at least %s (%s)", k.min, lower.Text())
	case value.Int64() > upper.Int64():
		reason = fmt.Sprintf("Value must be no more than %s (%s)", k.max, upper.Text())
	default:
		return nil
	}
	return &configdef.ValueError{Name: k.value, Value: value.Text(), Reason: reason}
}
