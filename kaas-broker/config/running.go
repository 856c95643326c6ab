package config

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
)

// Under returns the values below settings that administrators have made while the broker runs
// (KIP-226): those of this broker count first, then those of all. What is not valid, or no longer,
// is left out.
func (v Values) Under(own, common map[string]string) Values {
	v.own, v.common = parseRunning(own, true), parseRunning(common, false)
	v.inertOwn, v.inertCommon = inertNames(own, v.own), inertNames(common, v.common)
	return v
}

func parseRunning(settings map[string]string, oneBroker bool) map[string]configdef.Value {
	parsed := make(map[string]configdef.Value, len(settings))
	for name, text := range settings {
		if value, err := parseChange(name, text, oneBroker); err == nil {
			parsed[name] = value
		}
	}
	return parsed
}

// changed are the names of all keys that were set while the broker runs, sorted.
func (v Values) changed() []string {
	names := slices.Collect(maps.Keys(v.own))
	names = slices.AppendSeq(names, maps.Keys(v.common))
	slices.Sort(names)
	return slices.Compact(names)
}

// DescribeChanged answers DescribeConfigs for a broker whose other settings are not known here: only
// what was set while it runs.
func (v Values) DescribeChanged() []configdef.Entry {
	v.given = nil
	return slices.DeleteFunc(v.Describe(nil), func(e configdef.Entry) bool {
		return e.Source != configdef.SourceDynamicBroker && e.Source != configdef.SourceDynamicDefaultBroker
	})
}

// DescribeCommon answers DescribeConfigs for what was set for all brokers while they run, and
// nothing else.
func (v Values) DescribeCommon() []configdef.Entry {
	entries := Values{common: v.common, inertCommon: v.inertCommon}.DescribeChanged()
	for i := range entries {
		entries[i].Synonyms = slices.DeleteFunc(entries[i].Synonyms, func(s configdef.Synonym) bool {
			return s.Source != configdef.SourceDynamicDefaultBroker
		})
	}
	return entries
}

// ErrNotRunning means that a key cannot be set, or not there, while brokers run. Kafka answers
// INVALID_REQUEST.
var ErrNotRunning = errors.New("not while brokers run")

// notRunning names a key behind a reason, as Kafka's DynamicBrokerConfig does.
func notRunning(reason, name, advice string) error {
	return &runningError{fmt.Sprintf("%s: Set(%s)%s", reason, name, advice)}
}

type runningError struct{ message string }

func (e *runningError) Error() string { return e.message }

func (e *runningError) Unwrap() error { return ErrNotRunning }

const startAdvice = "; set them where the broker is started, and restart it"

// CheckChange says whether a key may be set to this value while brokers run, for one broker or for
// all, and returns the text to keep: canonical, and empty for secrets, of which none is used. Errors
// wrap ErrNotRunning, configdef.ErrUnknownKey or configdef.ErrInvalidValue.
//
// Keys that mean nothing in kaas are accepted. Refused is what would look changed and is not: how
// clients reach the broker and prove who they are. What the broker was started with may be set
// again, and is not kept: scripts do that to have certificates read anew, and that happens whenever
// they change.
func (v Values) CheckChange(name, text string, oneBroker bool) (kept string, keep bool, err error) {
	value, err := parseChange(name, text, oneBroker)
	if err != nil && mayBeInert(name) {
		return "", true, nil
	}
	if err != nil {
		return "", false, err
	}
	for _, keys := range [...]boundedKeys{assignmentIntervalKeys, streamsAssignmentKeys} {
		if name != keys.value {
			continue
		}
		if err := keys.check(v.Under(map[string]string{name: text}, nil)); err != nil {
			return "", false, err
		}
	}
	if readAtStart(name) || v.replacesStorePassword(name, value.Text()) {
		if started, set := v.given[name]; !set || started.Text() != value.Text() {
			return "", false, notRunning("kaas reads these configs only when it starts", name, startAdvice)
		}
		return "", false, nil
	}
	if key, _ := FindRunning(name); key.Sensitive() {
		return "", true, nil
	}
	return value.Text(), true, nil
}

// parseChange reads a value that is set while brokers run. It refuses what Kafka refuses, in its
// order.
func parseChange(name, text string, oneBroker bool) (configdef.Value, error) {
	key, known := FindRunning(name)
	base, ofListener := listenerSuffix(name)
	switch {
	case !known:
		return configdef.Value{}, unknown(name)
	case ofListener:
	case !key.Dynamic:
		return configdef.Value{}, notRunning("Cannot update these configs dynamically", name, startAdvice)
	case slices.Contains(certificateKeys, name):
		return configdef.Value{}, notRunning("These security configs can be dynamically updated only per-listener using the listener prefix", name, "")
	}
	value, err := key.Parse(text)
	switch {
	case err != nil:
		return configdef.Value{}, err
	case name == keyPerAddress:
		return value, checkAddresses(value)
	case value.Text() == "0" && (slices.Contains(listenerLimitKeys, name) || slices.Contains(listenerLimitKeys, base)):
		return configdef.Value{}, &configdef.ValueError{Name: name, Value: value.Text(), Reason: "Value must be at least 1"}
	case oneBroker || ofListener && slices.Contains(listenerLimitKeys, base) || !ofListener && !belongsToOneBroker(name):
		return value, nil
	default:
		return configdef.Value{}, notRunning("Cannot update these configs at default cluster level, broker id must be specified", name, "")
	}
}

// checkAddresses refuses exceptions for hosts whose address would have to be looked up.
func checkAddresses(value configdef.Value) error {
	b := &builder{settings: newSettings(), values: Values{given: map[string]configdef.Value{keyPerAddress: value}}}
	limits := b.perHost()
	if err := b.err(); err != nil {
		return &configdef.ValueError{Name: keyPerAddress, Value: value.Text(), Reason: "Entries must be ADDRESS:COUNT"}
	}
	for host := range limits {
		if _, err := netip.ParseAddr(host); err != nil {
			return &configdef.ValueError{Name: keyPerAddress, Value: host, Reason: "It is no IP address"}
		}
	}
	return nil
}

// Network is what holds for connections under these values.
func (v Values) Network() Network { return v.builder().network() }

// ListenerLimits are the bounds of one listener alone; 0 is none.
func (v Values) ListenerLimits(listener string) (maxConnections, maxCreationRate int) {
	l := Listener{Name: listener}
	v.builder().limit(&l)
	return l.MaxConnections, l.MaxConnectionCreationRate
}

// Storage is what holds for the log engine as a whole under these values.
func (v Values) Storage() Storage { return v.builder().storage() }

// Transactions is what holds for transactions under these values.
func (v Values) Transactions() Transactions { return v.builder().transactions() }

func (v Values) builder() *builder { return &builder{settings: newSettings(), values: v} }
