package groupconfig

import (
	"fmt"
	"maps"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

// Group settings share policy.MaxSize with users and ACLs, and need no ACL on the cluster. These
// limits keep them from filling it.
const (
	MaxGroups  = 10_000
	MaxIDBytes = 512
)

// Apply returns a group's own settings after all changes, in canonical form, or an error and none
// of the changes. Deleting an unknown key is no error. Settings that the changes do not name are
// not checked against the broker's bounds again: Resolver.Of clamps them.
//
// Errors: topicconfig.ErrBadRequest, topicconfig.ErrNotList, *configdef.UnknownKeyError and
// *configdef.ValueError.
func Apply(broker config.Values, current map[string]string, changes []topicconfig.Change) (map[string]string, error) {
	if err := topicconfig.CheckChanges(changes); err != nil {
		return nil, err
	}
	next := make(map[string]string, len(current))
	maps.Copy(next, current)
	for _, change := range changes {
		switch change.Operation {
		case topicconfig.OperationDelete:
			delete(next, change.Name)
		case topicconfig.OperationSet:
			value, err := parse(broker, change.Name, *change.Value)
			if err != nil {
				return nil, err
			}
			next[change.Name] = value.Text()
		default:
			return nil, topicconfig.NotList(change.Name)
		}
	}
	for _, protocol := range []string{"consumer", "share", "streams"} {
		if err := checkHeartbeat(broker, next, protocol); err != nil {
			return nil, err
		}
	}
	return next, nil
}

// parse reads a value and checks it against the broker's bounds.
func parse(broker config.Values, name, text string) (configdef.Value, error) {
	key, err := Lookup(name)
	if err != nil {
		return configdef.Value{}, err
	}
	if err := topicconfig.CheckLength(name, text); err != nil {
		return configdef.Value{}, err
	}
	value, err := key.Parse(text)
	if err != nil {
		return configdef.Value{}, err
	}
	if lower, has := broker.Lookup(key.Min); has && value.Int64() < lower.Int64() {
		return configdef.Value{}, outOfBounds(name, value, "at least", key.Min, lower)
	}
	if upper, has := broker.Lookup(key.Max); has && value.Int64() > upper.Int64() {
		return configdef.Value{}, outOfBounds(name, value, "no more than", key.Max, upper)
	}
	return value, nil
}

// checkHeartbeat refuses settings with which members would time out between two heartbeats.
func checkHeartbeat(broker config.Values, own map[string]string, protocol string) error {
	sessionKey, _ := Lookup(protocol + ".session.timeout.ms")
	heartbeatKey, _ := Lookup(protocol + ".heartbeat.interval.ms")
	if own[sessionKey.Name] == "" && own[heartbeatKey.Name] == "" {
		return nil
	}
	session, heartbeat := sessionKey.value(broker, own), heartbeatKey.value(broker, own)
	if session.Int64() > heartbeat.Int64() {
		return nil
	}
	return outOfBounds(sessionKey.Name, session, "greater than", heartbeatKey.Name, heartbeat)
}

func outOfBounds(name string, value configdef.Value, relation, boundName string, bound configdef.Value) error {
	return &configdef.ValueError{Name: name, Value: value.Text(), Reason: fmt.Sprintf("Value must be %s %s (%s)", relation, boundName, bound.Text())}
}

// value returns the group's own value of a key that has a broker key, else the broker's.
func (k Key) value(broker config.Values, own map[string]string) configdef.Value {
	value, err := k.Parse(own[k.Name])
	if err != nil {
		value, _ = broker.Lookup(k.Broker)
	}
	return value
}
