package config_test

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth/oauth"
	"github.com/kaas-rs/kaas/kaas-broker/config"
)

const issuer = "sasl.oauthbearer.expected.issuer=https://id.example.com\nsasl.oauthbearer.jwks.endpoint.url=https://id.example.com/keys\n"

func TestSASLListeners(t *testing.T) {
	cases := []struct {
		name, file string
		want       string // protocol, mechanisms with the length of their sessions
	}{
		{"Kafka's default is not served", "listeners=SASL_PLAINTEXT://h:1", "SASL_PLAINTEXT SCRAM-SHA-512 SCRAM-SHA-256"},
		{"chosen", "listeners=SASL_SSL://h:1\nsasl.enabled.mechanisms=scram-sha-256, PLAIN\nconnections.max.reauth.ms=60000\n" + tlsFiles, "SASL_SSL SCRAM-SHA-256=1m0s PLAIN=1m0s"},
		{
			"for one listener and one mechanism", "listeners=SASL_SSL://h:1\nlistener.name.SASL_SSL.sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512\nconnections.max.reauth.ms=60000\n" +
				"listener.name.sasl_ssl.plain.connections.max.reauth.ms=5000\n" + tlsFiles, "SASL_SSL PLAIN=5s SCRAM-SHA-512=1m0s",
		},
		{
			"passwords that everybody may read", "listeners=A://h:1\nlistener.security.protocol.map=A:SASL_PLAINTEXT\nsasl.enabled.mechanisms=PLAIN\nkaas.sasl.plaintext.mechanisms=PLAIN",
			"SASL_PLAINTEXT PLAIN",
		},
		{"array", `listeners=[{"name":"a","port":1,"tls":true,"host":"h","authentication":{"type":"plain"}}]` + "\n" + tlsFiles, "SASL_SSL PLAIN"},
		{"array with certificates", `listeners=[{"name":"a","port":1,"tls":true,"host":"h","authentication":{"type":"mtls"}}]` + "\nkaas.ssl.client.ca.file=ca.pem\n" + tlsFiles, "SSL required"},
		{"certificates are asked for by name", "listeners=SASL_SSL://h:1\nssl.client.auth=required\n" + tlsFiles, "SASL_SSL SCRAM-SHA-512 SCRAM-SHA-256 warning:ssl.client.auth"},
		{
			"certificates and a login", "listeners=SASL_SSL://h:1\nlistener.name.sasl_ssl.ssl.client.auth=required\nkaas.ssl.client.ca.file=ca.pem\n" + tlsFiles,
			"SASL_SSL required SCRAM-SHA-512 SCRAM-SHA-256",
		},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			got := load(t, nil, nil, c.file)
			l := got.Listeners[0]
			words := []string{string(l.Protocol)}
			if l.TLS != nil && l.TLS.ClientAuth != config.ClientAuthNone {
				words = append(words, string(l.TLS.ClientAuth))
			}
			if l.SASL != nil {
				for _, name := range l.SASL.Mechanisms {
					if most := l.SASL.MaxSession[name]; most > 0 {
						name += "=" + most.String()
					}
					words = append(words, name)
				}
			}
			for _, warning := range got.Warnings {
				words = append(words, "warning:"+warning.Key)
			}
			if text := strings.Join(words, " "); text != c.want {
				t.Errorf("got %s, want %s; warnings %v", text, c.want, got.Warnings)
			}
		})
	}
}

func TestIssuers(t *testing.T) {
	const listener = "listeners=SASL_SSL://h:1\nsasl.enabled.mechanisms=OAUTHBEARER\n" + tlsFiles
	one := load(t, nil, nil, listener+issuer+"sasl.oauthbearer.expected.audience=kafka,events\nsasl.oauthbearer.jwks.endpoint.refresh.ms=60000\nlistener.name.sasl_ssl.sasl.oauthbearer.sub.claim.name=email").Listeners[0].SASL
	want := []oauth.Issuer{{
		URL: "https://id.example.com", KeysURL: "https://id.example.com/keys", Audiences: []string{"kafka", "events"},
		PrincipalClaim: "email", GroupsClaim: "scope", Skew: 30 * time.Second,
	}}
	if !reflect.DeepEqual(one.Issuers, want) || one.KeyRefresh != time.Minute {
		t.Errorf("got %+v", one)
	}
	two := load(t, nil, nil, listener+"sasl.oauthbearer.expected.issuer=https://a,https://b\nsasl.oauthbearer.jwks.endpoint.url=https://a/keys,/etc/kaas/keys.json\n"+
		"kaas.sasl.oauthbearer.principal.prefixes=a-,b-\nkaas.sasl.oauthbearer.jwks.ca.files=ca.pem,\nkaas.sasl.oauthbearer.jwks.token.files=token,").Listeners[0].SASL.Issuers
	if len(two) != 2 || two[1].URL != "https://b" || two[1].KeysURL != "/etc/kaas/keys.json" || two[1].Prefix != "b-" || two[0].Skew != 30*time.Second {
		t.Fatalf("got %+v", two)
	}
	if two[0].KeysCAs == nil || two[0].KeysToken == nil || two[1].KeysCAs != nil || two[1].KeysToken != nil {
		t.Errorf("only the first issuer has a CA and a token: %+v", two)
	}
}

func TestBadSASL(t *testing.T) {
	const open, sealed = "listeners=SASL_PLAINTEXT://h:1\n", "listeners=SASL_SSL://h:1\n" + tlsFiles
	cases := []struct {
		name, file string
		want       string
	}{
		{"Kerberos", open + "sasl.enabled.mechanisms=GSSAPI", "server.properties:2: not served by this version: mechanism GSSAPI of listener SASL_PLAINTEXT; there is no Kerberos"},
		{"unknown mechanism", open + "sasl.enabled.mechanisms=MAGIC", "mechanism MAGIC of listener SASL_PLAINTEXT; it is none of SCRAM-SHA-512"},
		{"no mechanism", open + "sasl.enabled.mechanisms=", "set sasl.enabled.mechanisms"},
		{"readable passwords", open + "sasl.enabled.mechanisms=PLAIN", "allow this with kaas.sasl.plaintext.mechanisms=PLAIN"},
		{"readable tokens", open + "kaas.sasl.plaintext.mechanisms=PLAIN\nsasl.enabled.mechanisms=OAUTHBEARER\n" + issuer, "allow this with kaas.sasl.plaintext.mechanisms=OAUTHBEARER"},
		{
			"SCRAM users in the JAAS configuration", sealed + "listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=" +
				`org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" password="secret" user_ada="secret";`,
			"kaas users add ada",
		},
		{"tokens of nobody", sealed + "sasl.enabled.mechanisms=OAUTHBEARER", "set sasl.oauthbearer.expected.issuer to who signs the tokens and sasl.oauthbearer.jwks.endpoint.url"},
		{
			"keys that anybody can change", sealed + "sasl.enabled.mechanisms=OAUTHBEARER\nsasl.oauthbearer.expected.issuer=i\nsasl.oauthbearer.jwks.endpoint.url=http://i/keys",
			"allow this with kaas.sasl.oauthbearer.plaintext.keys=true",
		},
		{
			"issuers that could name each other's users", sealed + "sasl.enabled.mechanisms=OAUTHBEARER\nsasl.oauthbearer.expected.issuer=https://a,https://b\n" +
				"sasl.oauthbearer.jwks.endpoint.url=https://a,https://b", "bad listener: SASL_SSL",
		},
		{"mapping rules", "listeners=SSL://h:1\nssl.principal.mapping.rules=RULE:(/x\n" + tlsFiles, "server.properties:2: Invalid value RULE:(/x for configuration ssl.principal.mapping.rules"},
		{"certificates without TLS", `listeners=[{"name":"a","port":1,"authentication":{"type":"tls"}}]`, "a has authentication tls and no TLS"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			_, err := config.Load(input([]string{"--config=server.properties"}, nil, c.file))
			if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "secret") {
				t.Errorf("error %v\nwant %s", err, c.want)
			}
		})
	}
}
