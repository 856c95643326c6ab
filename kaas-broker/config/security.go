package config

import (
	"fmt"
	"slices"
	"strings"
)

// securityWords mark the name of a key or variable as one about security.
var securityWords = []string{
	"acl", "acls", "auth", "authentication", "authorization", "authorizer", "certificate", "certificates", "credentials",
	"jaas", "jwks", "jwt", "kerberos", "keystore", "mtls", "oauth", "oauthbearer", "oidc", "password", "passwords",
	"principal", "reauth", "sasl", "scram", "security", "ssl", "super", "superusers", "tls", "truststore", "users",
}

const securityAdvice = "it looks like a security setting, so correct or remove it"

func securityName(name string) bool {
	return slices.ContainsFunc(words(name), func(word string) bool { return slices.Contains(securityWords, word) })
}

// resemblesSecurity reports whether an unknown key may be a misspelled security setting. Listeners
// count, because they choose the security protocol.
func resemblesSecurity(key string) bool {
	nearest := nearestKey(key)
	return securityName(key) || securityName(nearest) || nearest == "listeners" || strings.HasPrefix(key, listenerPrefix)
}

// restriction is an ignored key with which Kafka would restrict clients.
type restriction struct {
	key     string
	applies func(Protocol) bool
	// harmless are the values that ask for no more than kaas does anyway.
	harmless []string
	advice   string
}

const (
	kafkaSecurity = "org.apache.kafka.common.security."
	noPlugins     = "kaas cannot run Java classes"
	noProviders   = "kaas has only the TLS of Go"
)

func everyProtocol(Protocol) bool { return true }

// restrictions leaves out the keys for the traffic between brokers, to controllers and to
// ZooKeeper, and those that only offer clients more: ignoring them grants no access.
var restrictions = []restriction{
	{"alter.config.policy.class.name", everyProtocol, nil, noPlugins + "; restrict AlterConfigs with ACLs"},
	{"create.topic.policy.class.name", everyProtocol, nil, noPlugins + "; restrict Create with ACLs"},
	{"client.quota.callback.class", everyProtocol, nil, noPlugins + "; set quotas with kaas quotas"},
	{
		keyPrincipals, func(p Protocol) bool { return p != ProtocolPlaintext },
		[]string{defaultPrincipals},
		noPlugins + "; " + keyMappingRules + " shortens the names in certificates",
	},
	{"security.providers", func(p Protocol) bool { return p != ProtocolPlaintext }, nil, noPlugins},
	{"ssl.engine.factory.class", Protocol.encrypted, []string{kafkaSecurity + "ssl.DefaultSslEngineFactory"}, noPlugins},
	{"ssl.keymanager.algorithm", Protocol.encrypted, []string{"SunX509", "NewSunX509", "PKIX"}, noProviders},
	{"ssl.trustmanager.algorithm", Protocol.encrypted, []string{"PKIX", "SunPKIX", "SunX509", "X509", "X.509"}, noProviders},
	{"ssl.provider", Protocol.encrypted, []string{"SunJSSE"}, noProviders},
	{"ssl.protocol", Protocol.encrypted, []string{"TLSv1.3", "TLSv1.2", "TLSv1.1", "TLSv1", "TLS", "SSL"}, "choose versions with " + keyTLSVersions},
	{"sasl.server.callback.handler.class", Protocol.usesSASL, []string{
		kafkaSecurity + "plain.internals.PlainServerCallbackHandler",
		kafkaSecurity + "scram.internals.ScramServerCallbackHandler",
		kafkaSecurity + "oauthbearer.OAuthBearerValidatorCallbackHandler",
		kafkaSecurity + "oauthbearer.secured.OAuthBearerValidatorCallbackHandler",
	}, noPlugins + "; it checks passwords and tokens as docs/security/authentication.md says"},
	{keyValidator, Protocol.usesSASL, []string{
		kafkaSecurity + "oauthbearer.DefaultJwtValidator", kafkaSecurity + "oauthbearer.BrokerJwtValidator",
	}, noPlugins},
}

// checkRestrictions refuses to start without a restriction that Kafka would apply to a listener.
func (b *builder) checkRestrictions(listeners []Listener) {
	for _, r := range restrictions {
		for _, name := range b.keysInEffect(listeners, r) {
			text := b.text(name)
			harmless := text == "" || slices.ContainsFunc(r.harmless, func(value string) bool { return strings.EqualFold(value, text) })
			if !harmless {
				b.rejectOnce(b.origin(name), fmt.Errorf("%w: %s=%s: %s", ErrNotServed, name, text, r.advice))
			}
		}
	}
}

// keysInEffect returns the name under which each listener and mechanism finds the key.
func (b *builder) keysInEffect(listeners []Listener, r restriction) []string {
	var names []string
	for _, l := range listeners {
		switch {
		case !r.applies(l.Protocol):
		case l.SASL == nil:
			names = append(names, b.listenerKey(l.Name, r.key))
		default:
			for _, mechanism := range l.SASL.Mechanisms {
				names = append(names, b.mechanismKey(l.Name, mechanism, r.key))
			}
		}
	}
	return names
}

// rejectOnce is for a problem that several listeners or mechanisms find in one setting.
func (b *builder) rejectOnce(origin Origin, err error) {
	if !slices.ContainsFunc(b.problems, func(p Problem) bool { return p.Origin == origin && p.Err.Error() == err.Error() }) {
		b.reject(origin, err)
	}
}

// checkClientAuth warns, as Kafka does, that ssl.client.auth without a listener prefix is only for
// the protocol SSL (KIP-684).
func (b *builder) checkClientAuth(listeners []Listener) {
	if ClientAuth(b.text(keyClientAuth)) == ClientAuthNone {
		return
	}
	if !slices.ContainsFunc(listeners, func(l Listener) bool { return l.TLS != nil }) {
		b.warn(b.origin(keyClientAuth), keyClientAuth, "has no effect: no listener has TLS")
	}
	for _, l := range listeners {
		if l.Protocol == ProtocolSASLSSL && b.listenerKey(l.Name, keyClientAuth) == keyClientAuth {
			b.warn(b.origin(keyClientAuth), keyClientAuth, fmt.Sprintf("does not apply to the SASL listener %s, as in Kafka: set %s",
				l.Name, scope{listener: strings.ToLower(l.Name)}.key(keyClientAuth)))
		}
	}
}
