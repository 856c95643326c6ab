package config_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
)

const (
	plainModule = "org.apache.kafka.common.security.plain.PlainLoginModule required "
	oauthModule = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required "
)

// securedAs is a configuration with one listener that has TLS and all mechanisms.
func securedAs(name string) string {
	return fmt.Sprintf("listeners=%s://h:1\nlistener.security.protocol.map=%[1]s:SASL_SSL\n", name) +
		"sasl.enabled.mechanisms=OAUTHBEARER,PLAIN,SCRAM-SHA-512\nkaas.ssl.client.ca.file=ca.pem\n" + tlsFiles + issuer
}

// sources returns one setting in each source, and in each spelling that the source allows.
func sources(file, key, value string) map[string]config.Input {
	named := []string{"--config=server.properties"}
	flat := strings.ToUpper(strings.NewReplacer(".", "_", "-", "_").Replace(key))
	exact := strings.ToUpper(strings.NewReplacer(".", "_", "_", "__", "-", "___").Replace(key))
	inputs := map[string]config.Input{
		"file":       input(named, nil, file+key+"="+value),
		"--override": input([]string{named[0], "--override", key + "=" + value}, nil, file),
	}
	for _, variable := range []string{"KAAS_" + flat, "KAAS_" + exact, "KAFKA_" + flat, "KAFKA_" + exact, "KAFKA_CFG_" + flat} {
		in := input(named, []string{variable + "=" + value}, file)
		in.KafkaImage = true
		inputs[variable] = in
	}
	return inputs
}

func TestEveryPrefixTakesEffect(t *testing.T) {
	testtier.Change(t)
	for _, test := range []struct {
		mechanism, key, value string
		holds                 func(config.Listener) bool
	}{
		{"", "ssl.client.auth", "required", func(l config.Listener) bool { return l.TLS.ClientAuth == config.ClientAuthRequired }},
		{"", "ssl.enabled.protocols", "TLSv1.3", func(l config.Listener) bool { return l.TLS.MinVersion != 0 }},
		{"", "kaas.ssl.key.file", "own.pem", func(l config.Listener) bool { return l.TLS.KeyFile == "own.pem" }},
		{"", "sasl.enabled.mechanisms", "PLAIN", func(l config.Listener) bool { return len(l.SASL.Mechanisms) == 1 }},
		{"scram-sha-512", "connections.max.reauth.ms", "5000", func(l config.Listener) bool { return l.SASL.MaxSession["SCRAM-SHA-512"] == 5*time.Second }},
		{"oauthbearer", "sasl.oauthbearer.expected.audience", "kafka", func(l config.Listener) bool { return slices.Equal(l.SASL.Issuers[0].Audiences, []string{"kafka"}) }},
		{"oauthbearer", "sasl.oauthbearer.expected.issuer", "x", func(l config.Listener) bool { return l.SASL.Issuers[0].URL == "x" }},
		{"oauthbearer", "sasl.oauthbearer.jwks.endpoint.url", "x", func(l config.Listener) bool { return l.SASL.Issuers[0].KeysURL == "x" }},
		{"oauthbearer", "sasl.oauthbearer.jwks.endpoint.refresh.ms", "1000", func(l config.Listener) bool { return l.SASL.KeyRefresh == time.Second }},
		{"oauthbearer", "sasl.oauthbearer.clock.skew.seconds", "1", func(l config.Listener) bool { return l.SASL.Issuers[0].Skew == time.Second }},
		{"oauthbearer", "sasl.oauthbearer.sub.claim.name", "x", func(l config.Listener) bool { return l.SASL.Issuers[0].PrincipalClaim == "x" }},
		{"oauthbearer", "sasl.oauthbearer.scope.claim.name", "x", func(l config.Listener) bool { return l.SASL.Issuers[0].GroupsClaim == "x" }},
		{"oauthbearer", "kaas.sasl.oauthbearer.any.audience", "true", func(l config.Listener) bool { return l.SASL.Issuers[0].AnyAudience }},
		{"oauthbearer", "kaas.sasl.oauthbearer.fallback.claim.name", "x", func(l config.Listener) bool { return l.SASL.Issuers[0].FallbackClaim == "x" }},
	} {
		for _, listener := range []string{"SSL", "SASL_SSL", "my-clients", "a.b"} {
			scopes := []string{strings.ToLower(listener), strings.ToUpper(listener)}
			if test.mechanism != "" {
				scopes = append(scopes, scopes[0]+"."+test.mechanism, scopes[1]+"."+strings.ToUpper(test.mechanism))
			}
			for _, scope := range scopes {
				key := "listener.name." + scope + "." + test.key
				for source, in := range sources(securedAs(listener), key, test.value) {
					if c, err := config.Load(in); err != nil || !test.holds(c.Listeners[0]) {
						t.Errorf("%s in %s has no effect: %v", key, source, err)
					}
				}
			}
		}
	}
}

func TestPrecedenceOfPrefixes(t *testing.T) {
	const key, short = "sasl.oauthbearer.expected.audience", "KAAS_LISTENER_NAME_A_B_"
	file := securedAs("A_B") + key + "=all\nlistener.name.a_b." + key + "=listener\n"
	variable := []string{short + "SASL_OAUTHBEARER_EXPECTED_AUDIENCE=variable", short + "SSL_KEY_FILE=own.pem"}
	for want, c := range map[string]*config.Config{
		"listener":  load(t, nil, nil, file+"kaas.sasl.oauthbearer.any.audience=true"),
		"mechanism": load(t, nil, variable, file+"listener.name.a_b.oauthbearer."+key+"=mechanism"),
		"variable":  load(t, nil, variable, file),
		"flag":      load(t, []string{"--override=listener.name.A_B." + key + "=flag"}, variable, file),
	} {
		if got := c.Listeners[0].SASL.Issuers[0]; !slices.Equal(got.Audiences, []string{want}) || got.AnyAudience {
			t.Errorf("want the audience %s, got %+v", want, got)
		}
	}
	if got := load(t, nil, variable, file).Listeners[0].TLS.KeyFile; got != "own.pem" {
		t.Errorf("a variable without KAAS in its key: %s", got)
	}
}

func TestSecuritySettingsThatStopTheStart(t *testing.T) {
	file := securedAs("A") + "listeners=A://h:1,OPEN://h:2\nlistener.security.protocol.map=A:SASL_SSL,OPEN:PLAINTEXT,SSL:SSL\n"
	for _, test := range []struct{ key, value, want string }{
		{"sasl.oauthbearer.expected.audiance", "kafka", "did you mean"},
		{"ssl.clientauth", "required", "did you mean"},
		{"authorizer.class", "x", "nknown"},
		{"supper.user", "User:ada", "did you mean"},
		{"listener", "SSL://h:1", "did you mean"},
		{"listener.name.a.ssl.client.aut", "required", "nknown"},
		{"listeners.name.a.ssl.client.auth", "required", "nknown"},
		{"oauthbearer.sasl.oauthbearer.expected.audience", "kafka", "nknown"},
		{"listener.name.ssl.ssl.client.auth", "required", "is not a listener"},
		{"listener.name.a.oauth.sasl.oauthbearer.expected.audience", "kafka", "is not a listener"},
		{"listener.name.a.plain.sasl.oauthbearer.expected.audience", "kafka", "does not apply to one mechanism"},
		{"listener.name.a.plain.ssl.client.auth", "required", "does not apply to one mechanism"},
		{"listener.name.a.authorizer.class.name", config.StandardAuthorizer, "for all listeners"},
		{"listener.name.a.sasl.server.max.receive.size", "1000", "for all listeners"},
		{"listener.name.open.ssl.client.auth", "required", "has protocol PLAINTEXT"},
		{"listener.name.open.sasl.enabled.mechanisms", "PLAIN", "has protocol PLAINTEXT"},
		{"listener.name.open.plain.sasl.jaas.config", plainModule + `user_ada="secret";`, "asks for no password"},
		{"listener.security.protocol.map", "A:SASL_SSL,OPEN:SSL,OPEN:PLAINTEXT", "OPEN already has the protocol SSL"},
		{"ssl.cipher.suites", "TLS_AES_256_GCM_SHA384", "not served"},
		{"listener.name.a.ssl.engine.factory.class", "x.Y", "not served"},
		{"ssl.trustmanager.algorithm", "Spiffe", "not served"},
		{"ssl.provider", "BCFIPS", "not served"},
		{"security.providers", "x.Y", "not served"},
		{"principal.builder.class", "x.Y", "not served"},
		{"create.topic.policy.class.name", "x.Y", "not served"},
		{"alter.config.policy.class.name", "x.Y", "not served"},
		{"listener.name.a.plain.sasl.server.callback.handler.class", "x.Ldap", "not served"},
		{"listener.name.a.oauthbearer.sasl.oauthbearer.jwt.validator.class", "x.Y", "not served"},
		{"listener.name.a.plain.sasl.jaas.config", `x.LdapLoginModule required password="secret";`, `login module "x.LdapLoginModule"`},
		{"listener.name.a.plain.sasl.jaas.config", plainModule + `user_ada="secret"`, "semicolon"},
		{"listener.name.a.oauthbearer.sasl.jaas.config", oauthModule + `oauth.check.audience="secret";`, `JAAS option "oauth.check.audience"`},
		{"sasl.jaas.config", oauthModule + `unsecuredValidatorRequiredScope="secret";`, "JAAS option"},
		{"sasl.jaas.config", plainModule + `user_ada="secret";`, "count only in listener.name.a.plain.sasl.jaas.config"},
		{"listener.name.a.kaas.sasl.oauthbearer.jwks.token.files", "a,b", "has 1 issuers and 2 of"},
		{"listener.name.a.kaas.sasl.oauthbearer.fallback.prefix", "client-", "no fallback claim"},
	} {
		for source, in := range sources(file, test.key, test.value) {
			if _, err := config.Load(in); err == nil || !strings.Contains(err.Error(), test.want) || strings.Contains(err.Error(), "secret") {
				t.Errorf("%s=%s in %s: %v\nwant %s", test.key, test.value, source, err, test.want)
			}
		}
	}
}

func TestContradictionsInSecurity(t *testing.T) {
	const two = "listeners=A_B://h:1,A-B://h:2\nlistener.security.protocol.map=A_B:SSL,A-B:SSL\nkaas.ssl.client.ca.file=ca.pem\n" + tlsFiles
	for _, test := range []struct{ file, variable, want string }{
		{two, "KAAS_LISTENER_NAME_A_B_SSL_CLIENT_AUTH=required", "fits both a_b and a-b"},
		{two + "listener.name.a_b.ssl.client.auth=required\nlistener.name.A_B.ssl.client.auth=none", "", "contradicting settings"},
		{securedAs("A") + "sasl.oauthbearer.expected.audience=kafka", "KAAS_SASL_OAUTHBEARER_ANY_AUDIENCE=true", "accepts any audience"},
		{"", "KAAS_REQUIRE_SASL=yes", "not served"},
		{`listeners=[{"name":"a","port":1,"authentification":{"type":"plain"}}]`, "", `unknown field "authentification"`},
		{`listeners=[{"name":"a","port":1,"ssl":true}]`, "", `unknown field "ssl"`},
		{`listeners=[{"name":"a","port":1,"tls":true,"authentication":{"type":"oauth","clientId":"kafka"}}]`, "", `replace ["clientId"]`},
	} {
		if _, err := config.Load(input([]string{"--config=server.properties"}, []string{test.variable}, test.file)); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%v\nwant %s", err, test.want)
		}
	}
	c := load(t, nil, []string{"KAAS_LISTENER_NAME_A___B_SSL_CLIENT_AUTH=required"}, two)
	if c.Listeners[0].TLS.ClientAuth != config.ClientAuthNone || c.Listeners[1].TLS.ClientAuth != config.ClientAuthRequired {
		t.Errorf("%+v and %+v", c.Listeners[0].TLS, c.Listeners[1].TLS)
	}
}

func TestSecuredFileOfKafkaStarts(t *testing.T) {
	file := securedAs("CLIENTS") + `listeners=CLIENTS://h:1,CONTROLLER://h:2
controller.listener.names=CONTROLLER
inter.broker.listener.name=CLIENTS
sasl.mechanism.inter.broker.protocol=PLAIN
sasl.mechanism.controller.protocol=PLAIN
sasl.kerberos.service.name=kafka
sasl.oauthbearer.expected.audience=kafka
sasl.oauthbearer.header.urlencode=true
sasl.jaas.config=` + plainModule + `username="broker" password="x";
listener.name.controller.ssl.client.auth=required
listener.name.controller.ssl.cipher.suites=TLS_AES_256_GCM_SHA384
listener.name.controller.plain.sasl.jaas.config=x.LdapLoginModule required;
listener.name.clients.gssapi.sasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true;
listener.name.clients.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
listener.name.clients.oauthbearer.sasl.jaas.config=` + oauthModule + `clientId="broker" clientSecret="x" unsecuredLoginStringClaim_sub="x";
listener.name.clients.oauthbearer.sasl.login.callback.handler.class=x.Login
listener.name.clients.oauthbearer.sasl.server.callback.handler.class=org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler
ssl.endpoint.identification.algorithm=
ssl.secure.random.implementation=SHA1PRNG
ssl.protocol=TLS
zookeeper.set.acl=true
`
	for _, key := range config.Keys() {
		if !key.Served && !key.NoDefault && !strings.Contains(file, "\n"+key.Name+"=") {
			file += key.Name + "=" + key.Default + "\n"
		}
	}
	if sasl := load(t, nil, nil, file).Listeners[0].SASL; len(sasl.Mechanisms) != 3 || len(sasl.Users) != 0 {
		t.Errorf("%+v", sasl)
	}
}

func TestWarningsAboutSecurity(t *testing.T) {
	for file, want := range map[string]string{
		securedAs("A"): "refuses every token that has an audience",
		securedAs("A") + "ssl.client.auth=required":                                  "set listener.name.a.ssl.client.auth",
		"ssl.client.auth=required":                                                   "no listener has TLS",
		"listener.name.other.max.connections=1":                                      "there is no such listener",
		securedAs("A") + "listener.name.a.scram-sha-256.connections.max.reauth.ms=1": "SCRAM-SHA-256 is not enabled",
	} {
		if warnings := fmt.Sprint(load(t, nil, nil, file).Warnings); !strings.Contains(warnings, want) {
			t.Errorf("%s\nwant %s", warnings, want)
		}
	}
}

func TestConfigProvidersByVariables(t *testing.T) {
	for _, prefix := range []string{"KAAS_", "KAFKA_"} {
		c := loadImage(t, prefix+"CONFIG_PROVIDERS=env\n"+prefix+"CONFIG_PROVIDERS_ENV_CLASS=org.apache.kafka.common.config.provider.EnvVarConfigProvider\n"+
			prefix+"BROKER_RACK=${env:ZONE}\nZONE=north", nil)
		if c.Rack != "north" || strings.Contains(fmt.Sprint(c.Warnings), "PROVIDERS") {
			t.Errorf("%s: rack %q, warnings %v", prefix, c.Rack, c.Warnings)
		}
	}
}
