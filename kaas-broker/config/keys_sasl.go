package config

import "github.com/kaas-rs/kaas/kaas-broker/config/configdef"

// The keys about SASL that other files refer to.
const (
	keyMechanisms  = "sasl.enabled.mechanisms"
	keyMaxSession  = "connections.max.reauth.ms"
	keyIssuer      = "sasl.oauthbearer.expected.issuer"
	keyKeysURL     = "sasl.oauthbearer.jwks.endpoint.url"
	keyKeysRefresh = "sasl.oauthbearer.jwks.endpoint.refresh.ms"
	keyAudience    = "sasl.oauthbearer.expected.audience"
	keyJAAS        = "sasl.jaas.config"
	keyValidator   = "sasl.oauthbearer.jwt.validator.class"

	keyUnverifiedAudience = "sasl.oauthbearer.allow.unverified.audience"
	keyUnverifiedIssuer   = "sasl.oauthbearer.allow.unverified.issuer"

	keyAnyAudience    = "kaas.sasl.oauthbearer.any.audience"
	keyFallbackClaim  = "kaas.sasl.oauthbearer.fallback.claim.name"
	keyFallbackPrefix = "kaas.sasl.oauthbearer.fallback.prefix"
	keyKeysCAFiles    = "kaas.sasl.oauthbearer.jwks.ca.files"
	keyKeysTokenFiles = "kaas.sasl.oauthbearer.jwks.token.files"
	keyJAASFile       = "kaas.sasl.jaas.file"
)

// saslKeys are the keys about SASL.
var saslKeys = []Key{
	ignored("sasl.client.callback.handler.class", configdef.TypeClass, null, static),
	served(keyMechanisms, configdef.TypeList, "SCRAM-SHA-512,SCRAM-SHA-256", dynamic, nil,
		"SASL mechanisms of SASL_PLAINTEXT and SASL_SSL listeners: SCRAM-SHA-512, SCRAM-SHA-256, PLAIN, OAUTHBEARER. Kafka's default, GSSAPI (Kerberos), is not supported."),
	served(keyJAAS, configdef.TypePassword, null, dynamic, nil,
		"JAAS options, after the prefix of a listener and a mechanism: the users of PLAIN, and the trust store for the issuer of OAUTHBEARER."),
	ignored("sasl.kerberos.kinit.cmd", configdef.TypeString, "/usr/bin/kinit", dynamic),
	ignored("sasl.kerberos.min.time.before.relogin", configdef.TypeLong, "60000", dynamic),
	ignored("sasl.kerberos.principal.to.local.rules", configdef.TypeList, "DEFAULT", dynamic),
	ignored("sasl.kerberos.service.name", configdef.TypeString, null, dynamic),
	ignored("sasl.kerberos.ticket.renew.jitter", configdef.TypeDouble, "0.05", dynamic),
	ignored("sasl.kerberos.ticket.renew.window.factor", configdef.TypeDouble, "0.8", dynamic),
	ignored("sasl.login.callback.handler.class", configdef.TypeClass, null, static),
	ignored("sasl.login.class", configdef.TypeClass, null, static),
	ignored("sasl.login.connect.timeout.ms", configdef.TypeInt, null, static),
	ignored("sasl.login.read.timeout.ms", configdef.TypeInt, null, static),
	ignored("sasl.login.refresh.buffer.seconds", configdef.TypeShort, "300", dynamic),
	ignored("sasl.login.refresh.min.period.seconds", configdef.TypeShort, "60", dynamic),
	ignored("sasl.login.refresh.window.factor", configdef.TypeDouble, "0.8", dynamic),
	ignored("sasl.login.refresh.window.jitter", configdef.TypeDouble, "0.05", dynamic),
	ignored("sasl.login.retry.backoff.max.ms", configdef.TypeLong, "10000", static),
	ignored("sasl.login.retry.backoff.ms", configdef.TypeLong, "100", static),
	ignored("sasl.mechanism.controller.protocol", configdef.TypeString, "GSSAPI", static),
	ignored("sasl.mechanism.inter.broker.protocol", configdef.TypeString, "GSSAPI", dynamic),
	served("sasl.oauthbearer.clock.skew.seconds", configdef.TypeInt, "30", static, nil,
		"Allowed clock difference between the broker and the token issuer. 0 or less allows none."),
	served(keyAudience, configdef.TypeList, null, static, nil,
		"Audiences of which a token must name one. If unset, a token with an audience is refused."),
	served(keyIssuer, configdef.TypeString, null, static, nil,
		"Issuer that the iss claim of a token must name. kaas accepts several, separated by commas."),
	served(keyKeysRefresh, configdef.TypeLong, "3600000", static, nil,
		"Interval at which the issuers' keys are fetched. A token with an unknown key triggers a fetch at once. A listener with OAUTHBEARER needs at least 1."),
	ignored("sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms", configdef.TypeLong, "10000", static),
	ignored("sasl.oauthbearer.jwks.endpoint.retry.backoff.ms", configdef.TypeLong, "100", static),
	served(keyKeysURL, configdef.TypeString, null, static, nil,
		"https or file URL of the issuer's public keys (JWKS), one for each issuer."),
	served("sasl.oauthbearer.scope.claim.name", configdef.TypeString, "scope", static, nil,
		"Token claim with the user's groups. ACLs for the principal Group:NAME apply to users with NAME in it."),
	served("sasl.oauthbearer.sub.claim.name", configdef.TypeString, "sub", static, nil,
		"Token claim with the user name."),
	ignored("sasl.oauthbearer.token.endpoint.url", configdef.TypeString, null, static),
	ignored("sasl.server.callback.handler.class", configdef.TypeClass, null, static),
	served("sasl.server.max.receive.size", configdef.TypeInt, "524288", static, nil,
		"Maximum size of a request before authentication. -1 means socket.request.max.bytes."),
}

// ownSASLKeys are the keys about SASL that Kafka 3.7 does not have.
var ownSASLKeys = []Key{
	served(keyAnyAudience, configdef.TypeBoolean, "false", static, nil,
		"Accepts a token whatever its audience, also one that the issuer made for another service."),
	served(keyFallbackClaim, configdef.TypeString, null, static, nil,
		"Claim that has the user's name in tokens without the claim of sasl.oauthbearer.sub.claim.name."),
	served(keyFallbackPrefix, configdef.TypeString, null, static, nil,
		"Prefix of the names that come from the fallback claim."),
	served(keyKeysCAFiles, configdef.TypeString, null, static, nil,
		"PEM file with the CAs of the key set's URL, one for each issuer, separated by commas. Semicolons join several files of one issuer; an empty element means the system's CAs."),
	served(keyKeysTokenFiles, configdef.TypeString, null, static, nil,
		"File with a bearer token for the key set's URL, one for each issuer, separated by commas; an empty element means no token."),
	served(keyJAASFile, configdef.TypeString, null, static, nil,
		"JAAS file with a section KafkaServer, which Kafka takes from the Java property java.security.auth.login.config."),

	served(keyUnverifiedAudience, configdef.TypeBoolean, "false", static, nil,
		"With true, a listener without sasl.oauthbearer.expected.audience accepts any audience. If it is set to false, such a listener stops the start."),
	served(keyUnverifiedIssuer, configdef.TypeBoolean, "false", static, configdef.Only("false", "kaas always verifies the issuer; set "+keyIssuer),
		"Only false is valid: kaas always verifies the issuer of a token."),

	// Kafka 4 has these. All but the first are about how a broker gets a token for itself.
	ignored(keyValidator, configdef.TypeClass, null, static),
	ignored("sasl.oauthbearer.assertion.algorithm", configdef.TypeString, null, static),
	ignored("sasl.oauthbearer.assertion.claim.aud", configdef.TypeString, null, static),
	ignored("sasl.oauthbearer.assertion.claim.exp.seconds", configdef.TypeString, null, static),
	ignored("sasl.oauthbearer.assertion.claim.iss", configdef.TypeString, null, static),
	ignored("sasl.oauthbearer.assertion.claim.jti.include", configdef.TypeString, null, static),
	ignored("sasl.oauthbearer.assertion.claim.nbf.seconds", configdef.TypeString, null, static),
	ignored("sasl.oauthbearer.assertion.claim.sub", configdef.TypeString, null, static),
	ignored("sasl.oauthbearer.assertion.file", configdef.TypeString, null, static),
	ignored("sasl.oauthbearer.assertion.private.key.file", configdef.TypeString, null, static),
	ignored("sasl.oauthbearer.assertion.private.key.passphrase", configdef.TypePassword, null, static),
	ignored("sasl.oauthbearer.assertion.template.file", configdef.TypeString, null, static),
	ignored("sasl.oauthbearer.client.credentials.client.id", configdef.TypeString, null, static),
	ignored("sasl.oauthbearer.client.credentials.client.secret", configdef.TypePassword, null, static),
	ignored("sasl.oauthbearer.header.urlencode", configdef.TypeString, null, static),
	ignored("sasl.oauthbearer.jwt.retriever.class", configdef.TypeString, null, static),
	ignored("sasl.oauthbearer.scope", configdef.TypeString, null, static),
}
