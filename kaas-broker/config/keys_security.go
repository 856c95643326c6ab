package config

import "github.com/kaas-rs/kaas/kaas-broker/config/configdef"

const (
	keyClientAuth   = "ssl.client.auth"
	keyMappingRules = "ssl.principal.mapping.rules"
	keyTLSVersions  = "ssl.enabled.protocols"
	keyPrincipals   = "principal.builder.class"

	defaultPrincipals = "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder"
)

// securityKeys are the keys about TLS and who may connect.
var securityKeys = []Key{
	served(keyAuthorizer, configdef.TypeString, "", static, nil,
		"Enables ACLs when set to "+StandardAuthorizer+". Without it, every client may do everything."),
	served("connection.failed.authentication.delay.ms", configdef.TypeInt, "100", static, configdef.AtLeast(0),
		"Delay before a failed authentication is reported and its connection is closed."),
	served(keyMaxSession, configdef.TypeLong, "0", static, nil,
		"Time after which a connection must re-authenticate. With 0, tokens last until they expire, and passwords have no limit."),
	ignored("delegation.token.expiry.check.interval.ms", configdef.TypeLong, "3600000", static),
	ignored("delegation.token.expiry.time.ms", configdef.TypeLong, "86400000", static),
	ignored("delegation.token.master.key", configdef.TypePassword, null, static),
	ignored("delegation.token.max.lifetime.ms", configdef.TypeLong, "604800000", static),
	ignored("delegation.token.secret.key", configdef.TypePassword, null, static),
	ignored("early.start.listeners", configdef.TypeString, null, static),
	ignored("password.encoder.cipher.algorithm", configdef.TypeString, "AES/CBC/PKCS5Padding", static),
	ignored("password.encoder.iterations", configdef.TypeInt, "4096", static),
	ignored("password.encoder.key.length", configdef.TypeInt, "128", static),
	ignored("password.encoder.keyfactory.algorithm", configdef.TypeString, null, static),
	ignored("password.encoder.old.secret", configdef.TypePassword, null, static),
	ignored("password.encoder.secret", configdef.TypePassword, null, static),
	ignored(keyPrincipals, configdef.TypeClass, defaultPrincipals, dynamic),
	ignored("security.inter.broker.protocol", configdef.TypeString, "PLAINTEXT", static),
	ignored("security.providers", configdef.TypeString, null, static),
	ignored("ssl.allow.dn.changes", configdef.TypeBoolean, "false", static),
	ignored("ssl.allow.san.changes", configdef.TypeBoolean, "false", static),
	served(keyCipherSuites, configdef.TypeList, "", dynamic, nil,
		"Cipher suites that clients may use; empty means Go's defaults. List all three suites of TLS 1.3, or none. A TLS version without a listed suite is off."),
	served(keyClientAuth, configdef.TypeString, "none", dynamic, configdef.OneOf("required", "requested", "none"),
		"Whether TLS clients must present a certificate (mTLS), may present one, or are not asked."),
	served(keyTLSVersions, configdef.TypeList, "TLSv1.2,TLSv1.3", dynamic, nil,
		"TLS versions that clients may use. Versions before TLSv1.2 are never accepted."),
	ignored("ssl.endpoint.identification.algorithm", configdef.TypeString, "https", dynamic),
	ignored("ssl.engine.factory.class", configdef.TypeClass, null, dynamic),
	served("ssl.key.password", configdef.TypePassword, null, dynamic, nil,
		"Password of the private key in a JKS store or in PEM; ssl.keystore.password unless set."),
	ignored("ssl.keymanager.algorithm", configdef.TypeString, "SunX509", dynamic),
	served("ssl.keystore.certificate.chain", configdef.TypePassword, null, dynamic, nil,
		"Certificate chain of TLS listeners in PEM, instead of ssl.keystore.location."),
	served("ssl.keystore.key", configdef.TypePassword, null, dynamic, nil,
		"Private key of TLS listeners in PEM, instead of ssl.keystore.location."),
	served("ssl.keystore.location", configdef.TypeString, null, dynamic, nil,
		"Key store with the certificate chain and private key of TLS listeners."),
	served("ssl.keystore.password", configdef.TypePassword, null, dynamic, nil,
		"Password of the key store."),
	served("ssl.keystore.type", configdef.TypeString, "JKS", dynamic, nil,
		"Format of the key store: JKS, PKCS12 or PEM. kaas detects it from the content."),
	served(keyMappingRules, configdef.TypeString, "DEFAULT", static, nil,
		"Rules that map the subject of a client certificate to a user name, as RULE:PATTERN/REPLACEMENT/[LU] separated by commas. DEFAULT keeps the whole subject."),
	ignored("ssl.protocol", configdef.TypeString, "TLSv1.3", dynamic),
	ignored("ssl.provider", configdef.TypeString, null, dynamic),
	ignored("ssl.secure.random.implementation", configdef.TypeString, null, dynamic),
	ignored("ssl.trustmanager.algorithm", configdef.TypeString, "PKIX", dynamic),
	served("ssl.truststore.certificates", configdef.TypePassword, null, dynamic, nil,
		"CAs that sign client certificates in PEM, instead of ssl.truststore.location."),
	served("ssl.truststore.location", configdef.TypeString, null, dynamic, nil,
		"Trust store with the CAs that sign client certificates."),
	served("ssl.truststore.password", configdef.TypePassword, null, dynamic, nil,
		"Password of the trust store."),
	served("ssl.truststore.type", configdef.TypeString, "JKS", dynamic, nil,
		"Format of the trust store: JKS, PKCS12 or PEM. kaas detects it from the content."),
}
