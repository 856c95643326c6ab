package clientconfig

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf16"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/jaas"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/properties"
)

// ForUser returns the client properties with which a user authenticates to the cluster that the
// file is for. They hold the password, and trust what the file trusts. References of config
// providers are copied, not their values. They name the cluster if the file does.
func (c Cluster) ForUser(ctx context.Context, user, password string) (string, error) {
	file, err := c.ClientConfig.load(ctx)
	if err != nil {
		return "", err
	}
	var text strings.Builder
	write := func(key, value string) { text.WriteString(line(key, value)) }
	if _, named := file.written[keyServers]; named {
		write(keyServers, strings.Join(c.Servers, ","))
	}
	protocol := "SASL_PLAINTEXT"
	if strings.HasSuffix(file.resolved.protocol(), "SSL") {
		protocol = "SASL_SSL"
	}
	write("security.protocol", protocol)
	for _, key := range []string{
		"ssl.truststore.type", "ssl.truststore.location", "ssl.truststore.password", "ssl.truststore.certificates", keyHostnameCheck,
	} {
		if value, set := file.written[key]; set && (value != "" || key == keyHostnameCheck) {
			write(key, strings.TrimSpace(value))
		}
	}
	if strings.Contains(text.String(), "${") {
		for _, key := range slices.Sorted(maps.Keys(file.written)) {
			if properties.IsProviderKey(key) {
				write(key, strings.TrimSpace(file.written[key]))
			}
		}
	}
	write("sasl.mechanism", "SCRAM-SHA-512")
	write("sasl.jaas.config", "org.apache.kafka.common.security.scram.ScramLoginModule required username="+jaas.Quote(user)+
		" password="+jaas.Quote(password)+";")
	return text.String(), nil
}

// Format returns properties as the text of a file, sorted by key.
func Format(values map[string]string) string {
	var text strings.Builder
	for _, key := range slices.Sorted(maps.Keys(values)) {
		text.WriteString(line(key, values[key]))
	}
	return text.String()
}

func line(key, value string) string {
	return strings.NewReplacer(" ", `\ `, "=", `\=`, ":", `\:`).Replace(escape(key)) + "=" + escape(value) + "\n"
}

// escape writes a value so that Java reads it back: it takes files for Latin 1.
func escape(value string) string {
	var text strings.Builder
	for _, character := range value {
		switch {
		case character == '\\':
			text.WriteString(`\\`)
		case character == '\n':
			text.WriteString(`\n`)
		case character < ' ' || character > '~':
			for _, unit := range utf16.Encode([]rune{character}) {
				fmt.Fprintf(&text, `\u%04x`, unit)
			}
		default:
			text.WriteRune(character)
		}
	}
	return text.String()
}
