package clientconfig

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/jaas"
)

// The variables of a client. Package config lists them too, so that a broker ignores them.
const (
	variablePrefix   = "KAAS_CLIENT_"
	usernameVariable = "KAAS_CLIENT_USERNAME"
	passwordVariable = "KAAS_CLIENT_PASSWORD"
)

const (
	keyProtocol  = "security.protocol"
	keyMechanism = "sasl.mechanism"
	keyJAAS      = "sasl.jaas.config"
)

// InEnvironment reports whether variables set any client property, or try to.
func InEnvironment(environ []string) bool {
	found, err := fromEnvironment(environ)
	return err != nil || len(found) > 0
}

// fromEnvironment reads the properties that variables stand for: KAAS_CLIENT_SASL_MECHANISM is
// sasl.mechanism. Their values are taken literally, without config providers.
func fromEnvironment(environ []string) (settings, error) {
	found := settings{}
	var username, password string
	for _, entry := range environ {
		name, value, _ := strings.Cut(entry, "=")
		rest, is := strings.CutPrefix(name, variablePrefix)
		switch key := strings.ToLower(strings.ReplaceAll(rest, "_", ".")); {
		case !is || value == "":
		case name == usernameVariable:
			username = value
		case name == passwordVariable:
			password = value
		case strings.HasPrefix(key, "security.") && key != keyProtocol: // a typo must not turn TLS off
			return nil, fmt.Errorf("%s is unknown: want %sSECURITY_PROTOCOL", name, variablePrefix)
		case aboutSecurity(key):
			found[key] = strings.TrimSpace(value)
		}
	}
	found.useJavaNames()
	if (username == "") != (password == "") {
		return nil, fmt.Errorf("set both %s and %s, or neither", usernameVariable, passwordVariable)
	}
	if username != "" {
		found[keyJAAS] = "org.apache.kafka.common.security.scram.ScramLoginModule required username=" + jaas.Quote(username) +
			" password=" + jaas.Quote(password) + ";"
		found[keyMechanism] = cmp.Or(found[keyMechanism], "SCRAM-SHA-512")
	}
	return found, nil
}

// complete fills in what the file leaves out from the environment. If neither names a protocol,
// the variables choose one that uses them all, with TLS if there is any ssl.* property.
func (c *content) complete(environ []string) error {
	variables, err := fromEnvironment(environ)
	if err != nil || len(variables) == 0 {
		return err
	}
	if protocol := variables.protocol(); protocol != "" &&
		(variables.has("sasl.") && !strings.HasPrefix(protocol, "SASL") || variables.has("ssl.") && !strings.HasSuffix(protocol, "SSL")) {
		return fmt.Errorf("%sSECURITY_PROTOCOL=%.100s would ignore the credentials or TLS settings of other variables", variablePrefix, protocol)
	}
	if c.resolved[keyUsername] != "" {
		delete(variables, keyJAAS)
	}
	for key, value := range variables {
		if _, set := c.resolved[key]; !set {
			c.resolved[key], c.written[key] = value, value
		}
	}
	if c.resolved.protocol() != "" {
		return nil
	}
	protocol := "PLAINTEXT"
	if c.resolved.has("ssl.") {
		protocol = "SSL"
	}
	if variables.has("sasl.") {
		protocol = "SASL_" + protocol
	}
	c.resolved[keyProtocol] = protocol
	return nil
}

func (s settings) has(prefix string) bool {
	for key := range s {
		if strings.HasPrefix(key, prefix) {
			return true
		}
	}
	return false
}

func aboutSecurity(key string) bool {
	group, _, _ := strings.Cut(key, ".")
	return group == "security" || group == "ssl" || group == "sasl"
}
