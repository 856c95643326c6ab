package protection_test

import (
	"errors"
	"maps"
	"reflect"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/protection"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

const (
	acls    = " authorizer.class.name=" + config.StandardAuthorizer
	plain   = "listeners=PLAINTEXT://:9092"
	secured = "listeners=SASL_SSL://:9095" + acls
	mixed   = "listeners=PLAINTEXT://:9092,SASL_SSL://:9095" + acls
	mutual  = "listeners=SSL://:9095 ssl.client.auth=required kaas.ssl.client.ca.file=ca.crt"
	remove  = " kaas.remove.protections="
)

// load takes settings that are separated by blanks.
func load(t *testing.T, settings string) *config.Config {
	t.Helper()
	args := []string{"--override", "kaas.ssl.certificate.file=a.crt", "--override", "kaas.ssl.key.file=a.key"}
	for setting := range strings.FieldsSeq(settings) {
		args = append(args, "--override", setting)
	}
	c, err := config.Load(config.Input{Args: args, Hostname: func() (string, error) { return "broker", nil }})
	must.Succeed(t, err)
	return c
}

// storedAfter is the record after single brokers have run with these settings, one after the other.
func storedAfter(t *testing.T, history ...string) (stored policy.Protections) {
	t.Helper()
	for _, settings := range history {
		c, _, err := protection.Admit(load(t, settings), stored)
		must.Succeed(t, err)
		stored = protection.Update(stored, c, nil)
	}
	return stored
}

func TestOnlyAnExplicitValueRemovesAProtection(t *testing.T) {
	const three = "listeners=A://:1,B://:2,C://:3 listener.security.protocol.map=A:PLAINTEXT,B:SASL_SSL,C:"
	const (
		operators = "listeners=SSL://:9095 ssl.client.auth=required listener.name.ssl.ssl.truststore.location=operator.crt"
		rules     = " ssl.principal.mapping.rules=RULE:^CN=(.*),OU=apps$/$1/"
		tokens    = secured + " sasl.enabled.mechanisms=OAUTHBEARER sasl.oauthbearer.expected.issuer=https://id.example.com " +
			"sasl.oauthbearer.jwks.endpoint.url=https://id.example.com/keys"
		own = " listener.name.sasl_ssl."
	)
	for _, c := range []struct {
		name    string
		history []string
		now     string
		lacks   string // the value that the refusal names; empty: the broker starts
	}{
		{"all settings forgotten", []string{secured}, plain, "tls,authentication,acls"},
		{"no authorizer", []string{secured}, "listeners=SASL_SSL://:9095", "acls"},
		{"empty authorizer", []string{secured}, secured + " authorizer.class.name=", "acls"},
		{"no TLS", []string{secured}, "listeners=SASL_PLAINTEXT://:9095" + acls, "tls"},
		{"no client certificates", []string{mutual}, "listeners=SSL://:9095", "authentication"},
		{"optional client certificates", []string{mutual}, mutual + " ssl.client.auth=requested", "authentication"},
		{"an open listener is added", []string{secured}, mixed, "tls,authentication"},
		{"the only secure listener is gone", []string{mixed}, plain + acls, "tls,authentication"},
		{"one of two listeners loses its passwords", []string{three + "SASL_SSL"}, three + "SSL", "authentication"},
		{"a part is named", []string{secured}, plain + remove + "acls", "tls,authentication,acls"},
		{"after a scratch broker", []string{secured, "listeners=PLAINTEXT://localhost:9092"}, plain, "tls,authentication,acls"},
		{"secured on loopback", []string{"listeners=SASL_SSL://127.0.0.1:9095"}, plain, "tls,authentication"},
		{"secured again", []string{secured, plain + remove + "tls,authentication,acls", secured}, plain, "tls,authentication,acls"},
		{"no mapping rules", []string{mutual + rules}, mutual, "authentication"},
		{"no mapping rules after a scratch broker", []string{mutual + rules, "listeners=PLAINTEXT://localhost:9092"}, mutual, "authentication"},
		{"no client CA", []string{mutual}, operators, "authentication"},
		{"no audience", []string{tokens + " sasl.oauthbearer.expected.audience=kafka"}, tokens, "authentication"},
		{"no claim", []string{tokens + own + "oauthbearer.sasl.oauthbearer.sub.claim.name=email"}, tokens, "authentication"},
		{"no prefix", []string{tokens + own + "kaas.sasl.oauthbearer.principal.prefixes=id-"}, tokens, "authentication"},
		{"no session limit", []string{secured + own + "connections.max.reauth.ms=1000"}, secured, "authentication"},
		{"default mapping rules", []string{mutual + rules, mutual + " ssl.principal.mapping.rules=DEFAULT"}, mutual, ""},
		{"mapping rules are given up", []string{mutual + rules, mutual + remove + "authentication"}, mutual, ""},
		{"empty client CA", []string{mutual, operators + " listener.name.ssl.kaas.ssl.client.ca.file="}, operators, ""},
		{"any audience", []string{tokens + " sasl.oauthbearer.expected.audience=kafka"}, tokens + own + "kaas.sasl.oauthbearer.any.audience=true", ""},
		{"empty prefix", []string{tokens + own + "kaas.sasl.oauthbearer.principal.prefixes=id-"}, tokens + own + "kaas.sasl.oauthbearer.principal.prefixes=" +
			own + "kaas.sasl.oauthbearer.fallback.claim.name=" + own + "kaas.sasl.oauthbearer.fallback.prefix=" + own + "kaas.sasl.oauthbearer.jwks.ca.files=", ""},
		{"passwords replace certificates", []string{mutual + rules}, "listeners=SSL://:9095 listener.security.protocol.map=SSL:SASL_SSL", ""},
		{"all are named", []string{secured}, plain + remove + "acls,tls,authentication", ""},
		{"after a removal", []string{secured, plain + remove + "tls,authentication,acls"}, plain, ""},
		{"securing in steps", []string{plain, mixed}, secured, ""},
		{"certificates replace passwords", []string{"listeners=SASL_SSL://:9095"}, mutual, ""},
		{"an open listener on loopback", []string{secured}, "listeners=SASL_SSL://:9095,PLAINTEXT://127.0.0.1:9092" + acls, ""},
		{"a scratch broker", []string{secured}, "listeners=PLAINTEXT://[::1]:9092", ""},
		{"after a secure scratch broker", []string{mixed, "listeners=SASL_SSL://127.0.0.1:9095"}, mixed, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, _, err := protection.Admit(load(t, c.now), storedAfter(t, c.history...))
			if c.lacks == "" {
				must.Succeed(t, err)
			} else if !errors.Is(err, protection.ErrMissing) || !strings.Contains(err.Error(), remove+c.lacks+" ") {
				t.Errorf("got %v, want a refusal that names %s", err, c.lacks)
			}
		})
	}
}

func TestMixedBrokersChangeTheRecordOnce(t *testing.T) {
	for name, c := range map[string]struct{ old, next string }{
		"securing":           {plain, mixed},
		"adding rules":       {mutual, mutual + " ssl.principal.mapping.rules=RULE:^CN=(.*)$/$1/"},
		"closing":            {mixed, secured},
		"removing":           {secured, plain + remove + "tls,authentication,acls"},
		"opening a listener": {secured, mixed + remove + "tls,authentication"},
	} {
		t.Run(name, func(t *testing.T) {
			brokers := []*config.Config{load(t, c.old), load(t, c.old), load(t, c.old)}
			stored, changes := storedAfter(t, c.old), 0
			for restarted := range brokers {
				brokers[restarted] = load(t, c.next)
				var all []policy.Protections
				for _, b := range brokers {
					all = append(all, protection.Of(b))
				}
				for _, controller := range brokers {
					next := protection.Update(stored, controller, all)
					if !reflect.DeepEqual(next, stored) {
						changes++
					}
					stored = next
					for _, b := range brokers {
						_, _, err := protection.Admit(b, stored)
						must.Succeed(t, err)
					}
				}
			}
			if changes != 1 || !reflect.DeepEqual(stored, protection.Of(brokers[0])) {
				t.Errorf("%d changes led to %+v", changes, stored)
			}
		})
	}
}

func TestAForgottenRemovalValueIsReported(t *testing.T) {
	_, warnings, err := protection.Admit(load(t, secured+remove+"acls"), policy.Protections{})
	if err != nil || len(warnings) != 1 || !strings.Contains(warnings[0].Message, "names acls") {
		t.Errorf("got %v, %v", warnings, err)
	}
}

func TestAMissingKeyNeverShortensTheDefaultRetention(t *testing.T) {
	for _, setting := range []string{
		"log.retention.ms=-1", "log.retention.ms=9223372036854775807", "log.retention.minutes=10081", "log.retention.hours=720",
		"log.cleanup.policy=compact", "log.cleanup.policy=", "log.cleaner.delete.retention.ms=86400001", "log.cleaner.min.compaction.lag.ms=1",
		"log.cleaner.enable=false", "log.retention.check.interval.ms=0", "offsets.retention.minutes=20000",
		"kaas.topic.soft.delete.ms=1000", "kaas.remote.delete.delay.ms=1000",
	} {
		t.Run(setting, func(t *testing.T) {
			got, warnings, err := protection.Admit(load(t, ""), storedAfter(t, setting, ""))
			must.Succeed(t, err)
			want := load(t, setting)
			want.Warnings = got.Warnings
			if !reflect.DeepEqual(got, want) {
				t.Errorf("got %+v, want %+v", got, want)
			}
			if len(warnings) != 1 || !strings.Contains(warnings[0].Message, "keeps "+setting+":") {
				t.Fatalf("warnings: %v", warnings)
			}
			_, advice, _ := strings.Cut(warnings[0].Message, "on purpose with ")
			if stored := storedAfter(t, setting, "", advice); stored.Retention != nil {
				t.Errorf("after %s, the cluster keeps %v", advice, stored.Retention)
			}
		})
	}
	for _, history := range [][]string{
		{"log.retention.ms=1000"},
		{"log.retention.hours=168"},
		{"log.retention.bytes=1000"},
		{"log.cleanup.policy=compact,delete"},
		{"log.retention.ms=-1", "log.retention.hours=1"},
		{"log.retention.ms=1000 log.retention.hours=720"},
		{"num.partitions=3"},
	} {
		if stored := storedAfter(t, history...); stored.Retention != nil {
			t.Errorf("after %q, the cluster keeps %v", history, stored.Retention)
		}
	}
}

func TestAMissingKeyNeverShortensATopicsRetention(t *testing.T) {
	settings := func(text string) map[string]string {
		all := map[string]string{}
		for setting := range strings.FieldsSeq(text) {
			key, value, _ := strings.Cut(setting, "=")
			all[key] = value
		}
		return all
	}
	const tiered = "remote.storage.enable=true "
	for _, c := range []struct{ broker, before, after, kept string }{
		{"", "retention.ms=-1 segment.ms=1000", "", "retention.ms=-1"},
		{"", "retention.ms=9223372036854775807", "", "retention.ms=9223372036854775807"},
		{"", "retention.ms=-1", "retention.ms=1000", ""},
		{"", "retention.ms=1000 retention.bytes=1000", "", ""},
		{"log.retention.ms=-1", "retention.ms=-1", "", ""},
		{"log.retention.bytes=1000", "retention.bytes=-1", "", "retention.bytes=-1"},
		{"", "cleanup.policy=compact retention.ms=-1", "", "cleanup.policy=compact retention.ms=-1"},
		{"", "cleanup.policy=compact,delete", "", ""},
		{"", "cleanup.policy=", "", "cleanup.policy="},
		{"log.cleanup.policy=compact", "cleanup.policy=delete", "", "cleanup.policy=delete"},
		{"", "delete.retention.ms=86400001 min.compaction.lag.ms=1", "", "delete.retention.ms=86400001 min.compaction.lag.ms=1"},
		{"", tiered + "local.retention.ms=1000", tiered, ""},
		{"log.local.retention.ms=1", tiered + "local.retention.ms=-2", tiered, "local.retention.ms=-2"},
		{"log.local.retention.bytes=1", tiered + "local.retention.bytes=1000", tiered, "local.retention.bytes=1000"},
		{"", tiered, "remote.log.delete.on.disable=true", tiered},
	} {
		if got := protection.KeptTopicSettings(load(t, c.broker).Values, settings(c.before), settings(c.after)); !maps.Equal(got, settings(c.kept)) {
			t.Errorf("from %q to %q under %q: kept %v, want %q", c.before, c.after, c.broker, got, c.kept)
		}
	}
}
