package config

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/manual"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/properties"
)

const variablePrefix = "KAAS_"

// variableAliases are variables whose name does not follow from their key's.
var variableAliases = map[string]string{
	"KAAS_FLUSH_INTERVAL_MESSAGES": "log.flush.interval.messages",
}

// fileVariable names the properties file, as --config does.
const fileVariable = "KAAS_CONFIG"

// serviceVariable matches what Kubernetes puts into every pod beside a service whose name begins
// with kaas.
var serviceVariable = regexp.MustCompile(`_(SERVICE_(HOST|PORT)(_[A-Z0-9_]+)?|PORT(_[0-9]+_(TCP|UDP)(_[A-Z]+)?)?)$`)

// Variable returns the environment variable of a key: KAAS_ and the key in capitals with
// underscores. A leading "kaas." is left out.
func Variable(key string) string {
	name := strings.TrimPrefix(key, "kaas.")
	return variablePrefix + strings.ToUpper(strings.NewReplacer(".", "_", "-", "_").Replace(name))
}

// environment is what the variables say, understood.
type environment struct {
	settings []setting
	file     string
	problems []Problem
	warnings []Warning
}

// parseEnvironment reads the variables; an empty one counts as not set.
func parseEnvironment(environ []string) environment {
	keyOf := variableKeys()
	var out environment
	variables := slices.Clone(environ)
	slices.Sort(variables)
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		if value == "" {
			continue
		}
		if name == fileVariable {
			out.file = value
			continue
		}
		if name == volumesVariable && !namesVolumes(value) {
			out.add(setting{"log.dirs", value, Origin{Layer: LayerEnvironment, Name: name}})
			continue
		}
		if key, ok := keyOf[name]; ok {
			out.add(setting{key, value, Origin{Layer: LayerEnvironment, Name: name}})
			continue
		}
		if key, ok := compoundKey(name); ok {
			out.add(setting{key, value, Origin{Layer: LayerEnvironment, Name: name}})
			continue
		}
		out.other(name, value, keyOf)
	}
	return out
}

// compoundKey returns the key of a variable that has the name of a listener or of a config provider
// in it. As in other variables, the "kaas." of kaas's own keys may be left out.
func compoundKey(name string) (string, bool) {
	rest, ours := strings.CutPrefix(name, variablePrefix)
	key := propertyName(rest)
	if !ours || !strings.HasPrefix(key, listenerPrefix) {
		return key, ours && properties.IsProviderKey(key)
	}
	for at := len(listenerPrefix); at < len(key); at++ {
		for _, own := range []string{"", "kaas."} {
			if _, known := find(own + key[at+1:]); known && key[at] == '.' {
				return key[:at+1] + own + key[at+1:], true
			}
		}
	}
	return "", false
}

// variableKeys maps every variable to its key.
func variableKeys() map[string]string {
	keyOf := map[string]string{}
	for _, key := range slices.Concat(Keys(), NewerKeys(), ownKeys) {
		keyOf[Variable(key.Name)] = key.Name
	}
	for alias, key := range variableAliases {
		keyOf[alias] = key
	}
	return keyOf
}

// add refuses two variables that say different things about one key.
func (e *environment) add(given setting) {
	for _, other := range e.settings {
		if other.key == given.key && other.raw != given.raw {
			e.reject(given.origin.Name, fmt.Errorf("%w: %s sets %s too", ErrConflict, other.origin.Name, given.key))
		}
	}
	e.settings = append(e.settings, given)
}

// other deals with variables that stand for no key. What asks for protection that this broker does
// not give is refused: starting without it would be worse than not starting.
func (e *environment) other(name, value string, keyOf map[string]string) {
	switch {
	case name == "MY_POD_NAME":
		e.reject(name, fmt.Errorf("%w: it asks for a cluster of several brokers", ErrNotServed))
	case name == "KAAS_REQUIRE_SASL" && !strings.EqualFold(value, "false"):
		e.reject(name, fmt.Errorf("%w: give the listeners a protocol with authentication instead, such as SASL_SSL", ErrNotServed))
	case name == "KAAS_AUTHORIZATION_TYPE" && value == "simple":
		e.add(setting{keyAuthorizer, StandardAuthorizer, Origin{Layer: LayerEnvironment, Name: name}})
	case name == "KAAS_AUTHORIZATION_TYPE":
		e.reject(name, fmt.Errorf("%w: %s; the only type is simple", ErrNotServed, value))
	case name == manual.Variable:
		if err := manual.Check(value); err != nil {
			e.reject(name, err)
		}
	case slices.Contains(silentVariables, name) || clientVariable().MatchString(name):
	case !strings.HasPrefix(name, variablePrefix) || serviceVariable.MatchString(name):
	case slices.Contains(idleVariables, name):
		e.warn(name, "has no effect in this version")
	default:
		names := make([]string, 0, len(keyOf))
		for known := range keyOf {
			names = append(names, known)
		}
		slices.Sort(names)
		hint := ""
		if nearest := configdef.Nearest(name, names); nearest != "" {
			hint = " (did you mean " + nearest + "?)"
		}
		if key := propertyName(strings.TrimPrefix(name, variablePrefix)); resemblesSecurity(key) && !foreign(key) {
			e.reject(name, fmt.Errorf("%w%s; %s", configdef.ErrUnknownKey, hint, securityAdvice))
			return
		}
		e.warn(name, "is not a kaas variable and is ignored"+hint)
	}
}

// silentVariables say what holds anyway, or are for others: clients (kaas produce, kaas consume,
// kaas apply) and telemetry.
var silentVariables = []string{"KAAS_AUTH_DISABLED", "KAAS_REQUIRE_SASL", "KAAS_BOOTSTRAP_SERVER", "KAAS_METRIC_EXPORT_INTERVAL"}

// clientVariable matches the credentials and security settings of the command line, which a broker
// that is started from the same shell must neither follow nor refuse.
var clientVariable = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^KAAS_(COMMAND_CONFIG|DEFAULT_CONNECTION|CLIENT_(USERNAME|PASSWORD|(SECURITY|SSL|SASL)_.+))$`)
})

// idleVariables belong to parts that this version does not have.
var idleVariables = []string{"KAAS_NAMESPACE"}

func (e *environment) reject(name string, err error) {
	e.problems = append(e.problems, Problem{Origin{Layer: LayerEnvironment, Name: name}, err})
}

func (e *environment) warn(name, message string) {
	e.warnings = append(e.warnings, Warning{Origin{Layer: LayerEnvironment, Name: name}, name, message})
}
