package config

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// The prefixes of settings in the Kafka images: Apache's and Confluent's, and Bitnami's.
const (
	kafkaPrefix   = "KAFKA_"
	bitnamiPrefix = "KAFKA_CFG_"
)

// These are settings of clients, but many compose files give them to the broker.
const (
	keyClientProtocol  = "security.protocol"
	keyClientMechanism = "sasl.mechanism"
)

// jvmVariable matches the variables of Java, of its logging and of Kafka's start scripts.
var jvmVariable = regexp.MustCompile(`^KAFKA_(\w*OPTS|(JMX|JVM|GC|LOG4J|TOOLS|HEAP)(_\w+)?|VERSION|HOME|DEBUG)$`)

// scriptVariables are read by the start scripts of Apache's and Confluent's images.
var scriptVariables = []string{
	"KAFKA_CLUSTER_ID", "KAFKA_ALLOW_PLAINTEXT_LISTENER", "KAFKA_SSL_KEY_CREDENTIALS",
	"KAFKA_SSL_KEYSTORE_FILENAME", "KAFKA_SSL_KEYSTORE_CREDENTIALS", "KAFKA_SSL_TRUSTSTORE_FILENAME", "KAFKA_SSL_TRUSTSTORE_CREDENTIALS",
}

// bitnamiVariables are read by the start scripts of Bitnami's image. Each may also name a file that
// has its value, with the suffix _FILE.
var bitnamiVariables = []string{
	"KAFKA_CLIENT_USERS", "KAFKA_CLIENT_PASSWORDS", "KAFKA_INTER_BROKER_USER", "KAFKA_INTER_BROKER_PASSWORD",
	"KAFKA_CERTIFICATE_PASSWORD", "KAFKA_TLS_TYPE", "KAFKA_TLS_TRUSTSTORE_FILE", "KAFKA_KRAFT_CLUSTER_ID",
	// These concern the controller, or the client tools in that image.
	"KAFKA_ENABLE_KRAFT", "KAFKA_SKIP_KRAFT_STORAGE_INIT", "KAFKA_INITIAL_CONTROLLERS", "KAFKA_CONTROLLER_USER", "KAFKA_CONTROLLER_PASSWORD",
	"KAFKA_CLIENT_LISTENER_NAME", "KAFKA_CLIENT_SASL_MECHANISM",
}

// bitnamiAliases are older names of Bitnami's variables.
var bitnamiAliases = map[string]string{
	"KAFKA_BROKER_USER": "KAFKA_CLIENT_USERS", "KAFKA_BROKER_PASSWORD": "KAFKA_CLIENT_PASSWORDS",
	"KAFKA_CLIENT_LISTENER": "KAFKA_CLIENT_LISTENER_NAME", "KAFKA_CFG_TLS_TYPE": "KAFKA_TLS_TYPE",
}

// bitnamiKeys are the variables of Bitnami whose key does not follow from their name.
var bitnamiKeys = map[string]string{
	"KAFKA_LOGS_DIRS": "log.dirs", "KAFKA_SEGMENT_BYTES": "log.segment.bytes", "KAFKA_MAX_MESSAGE_BYTES": "message.max.bytes",
	"KAFKA_TLS_CLIENT_AUTH": keyClientAuth, "KAFKA_CFG_TLS_CLIENT_AUTH": keyClientAuth,
}

var bitnamiClientAuth = regexp.MustCompile(`^KAFKA_TLS_(.+)_CLIENT_AUTH$`)

// kafkaVariables are the variables that were written for a Kafka image.
type kafkaVariables struct {
	environment
	// script has the variables that are no settings by themselves, by their current names, and
	// the settings of clients by their keys.
	script map[string]setting
	// followed names all variables that mean something in a Kafka image.
	followed []string
}

// parseKafkaVariables reads KAFKA_* and KAFKA_CFG_*; an empty one counts as not set.
func parseKafkaVariables(environ []string) *kafkaVariables {
	values := map[string]string{}
	for _, variable := range environ {
		name, value, _ := strings.Cut(variable, "=")
		values[name] = value
	}
	v := &kafkaVariables{script: map[string]setting{}}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		given := setting{raw: values[name], origin: Origin{Layer: LayerEnvironment, Name: name}}
		switch {
		case given.raw == "":
		case name == "CLUSTER_ID" || name == "KAFKA_OPTS":
			v.script[name] = given // other programs read them too, so they do not count as followed
		case name == "ALLOW_PLAINTEXT_LISTENER":
			v.script[name], v.followed = given, append(v.followed, name)
		case strings.HasPrefix(name, kafkaPrefix) && !jvmVariable.MatchString(name) && !serviceVariable.MatchString(name):
			v.read(name, given)
		}
	}
	return v
}

func (v *kafkaVariables) read(name string, given setting) {
	current := cmp.Or(bitnamiAliases[name], name)
	given.key = kafkaKey(name)
	_, known := lookup(given.key)
	switch {
	case slices.Contains(scriptVariables, current) || isBitnamiVariable(current):
		v.script[current] = given
	case given.key == keyClientProtocol || given.key == keyClientMechanism:
		v.script[given.key] = given
	case known || foreign(given.key):
		given.raw = propertyValue(given.raw)
		v.add(given)
	case !strings.HasPrefix(name, "KAFKA_REST_") && resemblesSecurity(given.key): // not Confluent's REST proxy
		v.reject(name, fmt.Errorf("%w; %s", unknown(given.key), securityAdvice))
		return
	default:
		v.warn(name, "is not a broker setting and is ignored")
		return
	}
	v.followed = append(v.followed, name)
}

func isBitnamiVariable(name string) bool {
	return slices.Contains(bitnamiVariables, name) || slices.Contains(bitnamiVariables, strings.TrimSuffix(name, "_FILE"))
}

// kafkaKey returns the key that a variable of a Kafka image stands for.
func kafkaKey(name string) string {
	if key, ok := bitnamiKeys[name]; ok {
		return key
	}
	if match := bitnamiClientAuth.FindStringSubmatch(name); match != nil {
		return scope{listener: strings.ToLower(match[1])}.key(keyClientAuth)
	}
	if rest, ok := strings.CutPrefix(name, bitnamiPrefix); ok {
		return propertyName(rest)
	}
	return propertyName(strings.TrimPrefix(name, kafkaPrefix))
}

// propertyName turns a variable without its prefix into a key, by the rule of the Kafka images.
func propertyName(variable string) string {
	return strings.NewReplacer("___", "-", "__", "_", "_", ".").Replace(strings.ToLower(variable))
}

// propertyValue resolves escapes and continued lines, because the Kafka images write each value into
// a properties file. A value that would fall apart there stays as it is.
func propertyValue(text string) string {
	if entries, err := ParseProperties("key=" + text); err == nil && len(entries) == 1 {
		return entries[0].Value
	}
	return text
}

// forBitnami reports whether the variables were written for Bitnami's image. A stray KAFKA_CFG_
// among the variables of another image is common, and does not count.
func (v *kafkaVariables) forBitnami() bool {
	if slices.ContainsFunc(slices.Collect(maps.Keys(v.script)), isBitnamiVariable) {
		return true
	}
	_, hinted := v.script["ALLOW_PLAINTEXT_LISTENER"]
	others := false
	for _, given := range v.settings {
		own := strings.HasPrefix(given.origin.Name, bitnamiPrefix)
		decisive := given.key == "listeners" || given.key == "advertised.listeners" || securityName(given.key)
		if own && decisive || strings.HasPrefix(given.origin.Name, "KAFKA_TLS_") {
			return true
		}
		hinted, others = hinted || own, others || !own
	}
	return hinted && !others
}

// warnIgnored is for a program that does not follow these variables.
func (v *kafkaVariables) warnIgnored(s *settings) {
	for _, name := range v.followed {
		message := "is ignored: only the container image of kaas follows the variables of Kafka's images"
		if key, known := lookup(kafkaKey(name)); known && key.Served {
			message += "; set " + Variable(key.Name)
		}
		s.warn(Origin{Layer: LayerEnvironment, Name: name}, name, message)
	}
	for _, problem := range v.problems {
		if name := problem.Origin.Name; !slices.Contains(v.followed, name) {
			s.warn(problem.Origin, name, "is not a kaas variable and is ignored")
		}
	}
}
