package config_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/groupconfig"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

// narrower lists the values that Kafka's definition of a key allows and kaas refuses.
var narrower = map[string]string{
	// Kafka 4.3.1 does not start with these either.
	"broker broker.id": `"-2147483648"`,
	"broker node.id":   `"-2147483648"`,
	"broker group.coordinator.rebalance.protocols": `"" "consumer" "share" "streams"`,
	"broker log.cleaner.dedupe.buffer.size":        `"-9223372036854775808" "-1" "0" "1"`,
	"broker log.retention.ms":                      `"0"`,
	"broker log.roll.ms":                           `"-9223372036854775808" "-1" "0"`,
	"broker num.replica.fetchers":                  `"-2147483648" "-1" "0"`,

	// kaas cannot apply these.
	"broker max.decompressed.message.bytes":           `"1"`,
	"topic max.decompressed.message.bytes":            `"1"`,
	"broker sasl.oauthbearer.allow.unverified.issuer": `"true"`,
}

func definitionOf(scope, name string) (configdef.Definition, bool) {
	switch scope {
	case "broker":
		key, known := config.FindRunning(name)
		return key.Definition, known
	case "topic":
		key, err := topicconfig.Lookup(name)
		return key.Definition, err == nil
	}
	for _, key := range groupconfig.Keys() {
		if key.Name == name {
			return key.Definition, true
		}
	}
	return configdef.Definition{}, false
}

func TestRangesIncludeKafkas(t *testing.T) {
	data, err := os.ReadFile("testdata/kafka-ranges.tsv")
	if err != nil {
		t.Fatal(err)
	}
	refused := map[string][]string{}
	for line := range strings.Lines(string(data)) {
		fields := strings.Split(strings.TrimSpace(line), "\t")
		key := fields[0] + " " + fields[1]
		definition, known := definitionOf(fields[0], fields[1])
		if !known {
			t.Errorf("%s is unknown", key)
		}
		for _, quoted := range fields[2:] {
			if _, err := definition.Parse(strings.Trim(quoted, `"`)); err != nil && !slices.Contains(refused[key], quoted) {
				refused[key] = append(refused[key], quoted)
			}
		}
	}
	for key, values := range refused {
		if got := strings.Join(values, " "); got != narrower[key] {
			t.Errorf("%s refuses %s", key, got)
		}
	}
	for key := range narrower {
		if refused[key] == nil {
			t.Errorf("%s is listed as narrower, but refuses nothing", key)
		}
	}
}

func TestBoundaryValuesTakeEffect(t *testing.T) {
	c := load(t, nil, nil, "group.min.session.timeout.ms=0\ngroup.initial.rebalance.delay.ms=-1\nsasl.server.max.receive.size=-1\n"+
		"log.retention.hours=0\nlog.retention.ms=-5\nsasl.oauthbearer.jwks.endpoint.refresh.ms=0")
	if c.Groups.MinSessionTimeout != 0 || c.Groups.InitialRebalanceDelay != 0 || c.Network.MaxAuthenticationBytes != c.Network.MaxRequestBytes {
		t.Errorf("%+v, %+v", c.Groups, c.Network)
	}
	topic, err := topicconfig.Resolve(c.Values, map[string]string{"internal.segment.bytes": "-1"})
	if err != nil || topic.RetentionAge >= 0 || topic.SegmentBytes != 14 {
		t.Errorf("%+v, %v", topic, err)
	}
}

func TestValuesThatCannotApplyStopTheStart(t *testing.T) {
	const listener = "listeners=SASL_SSL://h:1\nsasl.enabled.mechanisms=OAUTHBEARER\n" + tlsFiles + issuer
	for setting, reason := range map[string]string{
		"log.retention.minutes=0":                          "-1 (no limit) or at least 1",
		"max.decompressed.message.bytes=1000":              "not that of a record",
		"sasl.oauthbearer.allow.unverified.audience=false": "needs sasl.oauthbearer.expected.audience",
		"sasl.oauthbearer.allow.unverified.issuer=true":    "always verifies",
		"sasl.oauthbearer.jwks.endpoint.refresh.ms=0":      "at least 1",
	} {
		_, err := config.Load(input([]string{"--config", "server.properties"}, nil, listener+setting))
		if err == nil || !strings.Contains(err.Error(), reason) {
			t.Errorf("%s: %v", setting, err)
		}
	}
	for audience, want := range map[string]bool{"": true, "sasl.oauthbearer.expected.audience=kafka": false} {
		c := load(t, nil, nil, listener+"sasl.oauthbearer.allow.unverified.audience=true\n"+audience)
		if got := c.Listeners[0].SASL.Issuers[0]; got.AnyAudience != want {
			t.Errorf("with %q: %+v", audience, got)
		}
	}
}
