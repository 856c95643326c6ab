package clients

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

const (
	user     = "ada"
	password = "Lovelace, 1815"

	scramSHA256 = "SCRAM-SHA-256"
	scramSHA512 = "SCRAM-SHA-512"
	plainText   = "PLAIN"
	oauthBearer = "OAUTHBEARER"
)

// guarded is a broker with a listener at which ada has to authenticate over TLS.
type guarded struct {
	*harness.Broker

	tokens  *issuer
	address string
	trusted string // PEM file with the authority of the listener's certificate
	pool    *x509.CertPool
	secrets *secrets
}

// startGuarded also makes sure that the broker logs no secret, at the level at which it logs most.
func startGuarded(t *testing.T, settings map[string]string) guarded {
	t.Helper()
	harness.NeedKaas(t)
	sensitive := &secrets{}
	g := guarded{address: harness.FreeAddress(t), pool: x509.NewCertPool(), tokens: startIssuer(t, sensitive), secrets: sensitive}
	certificate, key := certify(t)
	sensitive.addPEM(key)
	sensitive.add("the password of "+user, password)
	g.trusted = filepath.Join(t.TempDir(), "broker.crt")
	keyFile := filepath.Join(t.TempDir(), "broker.key")
	writeFile(t, g.trusted, certificate)
	writeFile(t, keyFile, key)
	g.pool.AppendCertsFromPEM([]byte(certificate))
	settings["kaas.ssl.certificate.file"], settings["kaas.ssl.key.file"] = g.trusted, keyFile
	settings["sasl.oauthbearer.expected.issuer"], settings["sasl.oauthbearer.jwks.endpoint.url"] = g.tokens.URL, g.tokens.URL+"/keys"
	settings["sasl.oauthbearer.expected.audience"], settings["kaas.sasl.oauthbearer.plaintext.keys"] = "kafka", "true"
	settings["kaas.log.level"] = "trace"
	t.Cleanup(func() { // when the broker has ended
		if g.Broker != nil {
			sensitive.notIn(t, "the broker's log", g.Log())
		}
	})
	g.Broker = harness.Start(t, harness.Options{Listeners: []string{"SASL_SSL://" + g.address}, Overrides: settings})
	t.Cleanup(func() { sensitive.addFiles(t, g.Dir()) }) // while there are files
	setPassword(t, g.Bootstrap(), sensitive)
	return g
}

// certify makes a certificate for the loopback address that is its own authority.
func certify(t *testing.T) (certificate, key string) {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true,
		Subject: pkix.Name{CommonName: "broker"}, // Java wants some name
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	if err != nil {
		t.Fatal(err)
	}
	secret, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})), string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}))
}

// setPassword makes ada, as Kafka's tools do (KIP-554).
func setPassword(t *testing.T, address string, sensitive *secrets) {
	t.Helper()
	const iterations, with256, with512 = 4096, 1, 2
	request := kmsg.NewPtrAlterUserSCRAMCredentialsRequest()
	for _, mechanism := range []int8{with256, with512} {
		salt := []byte(rand.Text())
		salted, err := pbkdf2.Key(sha256.New, password, salt, iterations, sha256.Size)
		if mechanism == with512 {
			salted, err = pbkdf2.Key(sha512.New, password, salt, iterations, sha512.Size)
		}
		if err != nil {
			t.Fatal(err)
		}
		sensitive.add("a salted password", string(salted))
		row := kmsg.NewAlterUserSCRAMCredentialsRequestUpsertion()
		row.Name, row.Mechanism, row.Iterations, row.Salt, row.SaltedPassword = user, mechanism, iterations, salt, salted
		request.Upsertions = append(request.Upsertions, row)
	}
	response, err := request.RequestWith(t.Context(), newFranz(t, address))
	if err != nil {
		t.Fatal(err)
	}
	for _, result := range response.Results {
		if err := kerr.ErrorForCode(result.ErrorCode); err != nil {
			t.Fatalf("set the password of %s: %v", result.User, err)
		}
	}
}

// TestClientsAuthenticate has clients write and read after authenticating with each mechanism that
// they know. Every token is signed with a key that the broker has not seen.
func TestClientsAuthenticate(t *testing.T) {
	broker := startGuarded(t, map[string]string{"sasl.enabled.mechanisms": "SCRAM-SHA-512,SCRAM-SHA-256,PLAIN,OAUTHBEARER"})
	for name, roundTrip := range broker.roundTrips() {
		t.Run(name, func(t *testing.T) {
			tierOfClient(t, name)
			t.Parallel()
			topic, records := uniqueName(t), numbered("ada", 100)
			createTopic(t, broker.Bootstrap(), topic, 1)
			compare(t, roundTrip(t, topic, records), records)
		})
	}
}

// Kafka's own producer reauthenticates on its connections while it writes (KIP-368).
func TestJavaProducerReauthenticates(t *testing.T) {
	testtier.Nightly(t)
	broker := startGuarded(t, map[string]string{"connections.max.reauth.ms": "2000"})
	topic := uniqueName(t)
	createTopic(t, broker.Bootstrap(), topic, 1)
	output := shellTool(t, java37, "kafka-producer-perf-test", "--topic", topic, "--num-records", "7000", "--throughput", "1000",
		"--record-size", "100", "--producer.config", broker.properties(t, java37, scramSHA512), "--producer-props", "bootstrap.servers="+broker.address).Run(t)
	if !strings.Contains(output, "7000 records sent") {
		t.Errorf("the producer wrote\n%s", output)
	}
	if strings.Contains(broker.Log(), "after the end of the session") {
		t.Errorf("a connection ended with its session:\n%s", broker.Log())
	}
}
