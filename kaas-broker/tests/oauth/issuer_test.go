package oauth

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/mirrorcli"
)

const (
	secret   = "s3cr3t+/="
	lifetime = 8 * time.Second
	javaPath = "org.apache.kafka.common.security.oauthbearer."
)

// issuer gives short-lived tokens to the clients that know the secret.
type issuer struct {
	*httptest.Server

	lastExpiry atomic.Int64
}

func startIssuer(t *testing.T) *issuer {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	i, routes, encode := &issuer{}, http.NewServeMux(), base64.RawURLEncoding.EncodeToString
	routes.HandleFunc("GET /keys", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"keys":[{"kty":"RSA","kid":"1","e":"AQAB","n":%q}]}`, encode(key.N.Bytes()))
	})
	routes.HandleFunc("POST /token", func(w http.ResponseWriter, r *http.Request) {
		client, given, _ := r.BasicAuth()
		if given != secret {
			http.Error(w, fmt.Sprintf(`{"error":"invalid_client","error_description":%q}`, given), http.StatusUnauthorized)
			return
		}
		expiry := time.Now().Add(lifetime).Unix()
		i.lastExpiry.Store(expiry)
		claims := fmt.Appendf(nil, `{"iss":"test","aud":"kafka","sub":%q,"iat":%d,"exp":%d}`, client, time.Now().Unix(), expiry)
		signed := encode([]byte(`{"alg":"RS256","kid":"1"}`)) + "." + encode(claims)
		digest := sha256.Sum256([]byte(signed))
		signature, _ := rsa.SignPKCS1v15(nil, key, crypto.SHA256, digest[:])
		fmt.Fprintf(w, `{"access_token":"%s.%s"}`, signed, encode(signature))
	})
	i.Server = httptest.NewServer(routes)
	t.Cleanup(i.Close)
	return i
}

// awaitExpiry returns when all tokens that were issued before the call have expired.
func (i *issuer) awaitExpiry() { <-time.After(time.Until(time.Unix(i.lastExpiry.Load()+1, 0))) }

func (i *issuer) properties(t *testing.T, address, secret string) string {
	return mirrorcli.Properties(t, "bootstrap.servers="+address, "security.protocol=SASL_PLAINTEXT", "sasl.mechanism=OAUTHBEARER",
		"sasl.oauthbearer.token.endpoint.url="+i.URL+"/token", "sasl.login.callback.handler.class="+javaPath+"OAuthBearerLoginCallbackHandler",
		fmt.Sprintf("sasl.jaas.config=%sOAuthBearerLoginModule required clientId=shop clientSecret=%q;", javaPath, secret))
}

// brokerSettings end each session with its token.
func (i *issuer) brokerSettings() map[string]string {
	return map[string]string{
		"sasl.enabled.mechanisms": "OAUTHBEARER", "sasl.oauthbearer.jwks.endpoint.url": i.URL + "/keys", "connections.max.reauth.ms": "3600000",
		"sasl.oauthbearer.expected.issuer": "test", "sasl.oauthbearer.expected.audience": "kafka", "sasl.oauthbearer.clock.skew.seconds": "0",
	}
}

// startKaas returns a broker, and the address of its listener for tokens.
func (i *issuer) startKaas(t *testing.T) (*harness.Broker, string) {
	address, settings := harness.FreeAddress(t), i.brokerSettings()
	settings["kaas.sasl.plaintext.mechanisms"], settings["kaas.sasl.oauthbearer.plaintext.keys"] = "OAUTHBEARER", "true"
	return harness.Start(t, harness.Options{Listeners: []string{"SASL_PLAINTEXT://" + address}, Overrides: settings}), address
}

// startKafka is startKaas for Apache Kafka.
func (i *issuer) startKafka(t *testing.T) (*harness.Broker, string) {
	t.Setenv("KAFKA_JVM_OPTS", "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls="+i.URL+"/keys")
	plain, address, controller, settings := harness.FreeAddress(t), harness.FreeAddress(t), harness.FreeAddress(t), i.brokerSettings()
	settings["advertised.listeners"] = "PLAINTEXT://" + plain + ",SASL_PLAINTEXT://" + address
	settings["listeners"], settings["controller.quorum.voters"] = settings["advertised.listeners"]+",CONTROLLER://"+controller, "0@"+controller
	const prefix = "listener.name.sasl_plaintext.oauthbearer.sasl."
	settings[prefix+"jaas.config"] = javaPath + "OAuthBearerLoginModule required;"
	settings[prefix+"server.callback.handler.class"] = javaPath + "OAuthBearerValidatorCallbackHandler"
	return harness.StartApache(t, harness.Options{KafkaVersion: "4.4.0", Address: plain, Overrides: settings}), address
}
