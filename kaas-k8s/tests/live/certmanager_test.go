package live

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

const certManagerValues = `
storage: {accessMode: ReadWriteOnce}
broker: {replicaCount: 2, minReadySeconds: 0, config: {kaas.address.settle.ms: 0}}
operator: {clusterCa: {existingSecret: servers}, clientsCa: {existingSecret: people}}
listeners:
  - {name: plain, port: 9092}
  - {name: signed, port: 9093, tls: true, authentication: {type: tls}}
  - name: apps
    port: 9095
    type: cluster-ip
    tls: true
    authentication: {type: scram-sha-512}
    configuration: {issuerRef: {name: company}}
`

// The operator's CAs have cert-manager's defaults. The issuer's CA keeps its key, as the manual asks,
// and expires before the certificates that it signs.
const certManagerManifest = `
{apiVersion: cert-manager.io/v1, kind: Issuer, metadata: {name: self}, spec: {selfSigned: {}}}
---
{apiVersion: cert-manager.io/v1, kind: Issuer, metadata: {name: company}, spec: {ca: {secretName: company}}}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: servers}
spec: {isCA: true, commonName: servers, secretName: servers, issuerRef: {name: self}}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: people}
spec: {isCA: true, commonName: people, secretName: people, issuerRef: {name: self}}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: company}
spec: {isCA: true, commonName: company, secretName: company, issuerRef: {name: self}, duration: 480h, privateKey: {rotationPolicy: Never}}
`

// TestCertManager has cert-manager renew each CA of a cluster under load. The producers load their
// Secrets only when the manual tells them to, and none of their handshakes may fail.
func TestCertManager(t *testing.T) {
	testtier.Nightly(t)
	certManager := needAddon(t, "cert-manager")
	n := newNamespace(t, "cert-manager")
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(n.get("kkc/kaas", "{.status.conditions}"), n.get("certificates", "{.items[*].status}"))
		}
	})
	n.installValues(certManagerValues)

	t.Log("cert-manager arrives after the operator")
	n.clusterSays("install cert-manager")
	n.installCRD("KAAS_LIVE_CERT_MANAGER", "deploy/crds")
	n.kubectl("wait", "--for=condition=Established", "crds", "--all")
	n.runAddon(certManager, os.Getenv("KUBECONFIG"))
	n.apply("---" + certManagerManifest)
	n.clusterSays("all listeners are set up")
	n.allReady(2)
	n.expectQuietPass()
	cy, ada := n.startReconnecting("cy", "tls"), n.startReconnecting("ada", "scram-sha-512")

	n.renewOperatorCAs(cy)
	n.renewIssuerCA(ada)
	if restarts := n.get("pods", "{.items[*].status.containerStatuses[0].restartCount}"); strings.Trim(restarts, "0 ") != "" {
		t.Errorf("the pods have restarted %s times", restarts)
	}
	cy.end()
	ada.end()
}

func (n *namespace) renewOperatorCAs(cy *reconnecting) {
	n.t.Log("the cluster CA and the clients CA get new keys")
	former, formerCA := *cy.loaded.Load(), n.credentialsOf("servers")["tls.crt"]
	n.renew("servers")
	n.renew("people")
	n.clusterSays("the Secret servers has a new CA")
	n.eventually("the user's Secret has the former and the new CAs", func() bool { return n.trustedBy("cy") == [2]int{2, 2} })
	n.awaitServed("signed", 2, formerCA)
	cy.goesOn()
	cy.reload()

	n.t.Log("the new cluster CA signs")
	n.skipWait("kaas-cluster-ca-signer", "kkc/kaas")
	n.awaitServed("signed", 2, n.credentialsOf("servers")["tls.crt"])
	n.eventually("CAChanging ends", func() bool { return n.get("kkc/kaas", `{.status.conditions[?(@.type=="CAChanging")]}`) == "" })
	cy.goesOn()
	n.listWithOpenSSL(*cy.loaded.Load())

	n.t.Log("the new clients CA signs")
	n.skipWait("kaas-clients-ca-signer", "kafkauser/cy")
	n.eventually("the user has a new certificate", func() bool { return string(n.credentialsOf("cy")["user.crt"]) != string(former["user.crt"]) })
	cy.goesOn()
	cy.reload()

	n.t.Log("the former CAs are dropped")
	n.kubectl("delete", "secret", "kaas-cluster-ca-cert", "kaas-clients-ca-cert")
	n.eventually("the user's Secret has only the new CAs", func() bool { return n.trustedBy("cy") == [2]int{1, 1} })
	former["ssl.truststore.crt"] = n.credentialsOf("cy")["ssl.truststore.crt"]
	n.eventually("the former certificate is refused", func() bool {
		n.refreshMounts()
		return strings.Contains(fmt.Sprint(former.handshake(n.t.Context())), "unknown certificate authority")
	})
	cy.reload()
}

func (n *namespace) renewIssuerCA(ada *reconnecting) {
	n.t.Log("the issuer's CA is renewed with its key, which leaves the former one in the listener's Secret")
	const warning, revision = `{.status.conditions[?(@.type=="CAExpiring")].message}`, "{.status.revision}"
	n.kubectl("patch", "certificate/company", "--type=merge", "-p", "spec: {duration: 8760h}")
	n.eventually("the CA is renewed", func() bool { return n.get("certificate/company", revision) == "2" })
	ada.goesOn()
	if got := n.get("kkc/kaas", warning); !strings.Contains(got, `"CN=company" in the Secret kaas-apps-issued expires`) {
		n.t.Errorf("CAExpiring says %q", got)
	}
	n.renew("kaas-apps-issued")
	n.eventually("the warning ends, and the user's Secret has the renewed CA", func() bool {
		return n.get("kkc/kaas", warning) == "" && string(n.credentialsOf("ada")["ssl.truststore.crt"]) == string(n.credentialsOf("company")["tls.crt"])
	})

	n.t.Log("a third broker needs a certificate with its name")
	n.installValues(certManagerValues, "--set", "broker.replicaCount=3", "--wait")
	n.awaitServed("apps", 3, (*ada.loaded.Load())["ssl.truststore.crt"])
	ada.goesOn()
	ada.reload()
}

// renew does what `cmctl renew` does, and waits for the new certificate.
func (n *namespace) renew(certificate string) {
	n.t.Helper()
	object := "certificate/" + certificate
	before := n.get(object, "{.status.revision}")
	n.kubectl("patch", object, "--subresource=status", "--type=json", "-p",
		"[{op: add, path: /status/conditions/-, value: "+trueCondition("Issuing")+"}]")
	n.eventually(object+" is renewed", func() bool { return n.get(object, "{.status.revision}") != before })
}

// skipWait moves the end of the wait for a new CA into the past, and wakes an object's reconciler.
func (n *namespace) skipWait(signer, object string) {
	n.t.Helper()
	n.kubectl("patch", "secret/"+signer, "--type=merge", "-p", `stringData: {switch-at: "2000-01-01T00:00:00Z"}`)
	n.kubectl("annotate", object, "skipped="+signer)
}

// trustedBy counts the cluster CAs and the clients CAs in a user's Secret.
func (n *namespace) trustedBy(user string) (counts [2]int) {
	secret := n.credentialsOf(user)
	for i, key := range []string{"ssl.truststore.crt", "ca.crt"} {
		counts[i] = strings.Count(string(secret[key]), "BEGIN CERTIFICATE")
	}
	return counts
}

// awaitServed waits until each of that many brokers shows a listener's clients a certificate of a CA.
func (n *namespace) awaitServed(listener string, brokers int, ca []byte) {
	n.t.Helper()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: 3 * time.Second}, Config: &tls.Config{RootCAs: roots}}
	n.eventually("the listener "+listener+" has a certificate of the expected CA", func() bool {
		addresses := strings.Fields(n.get("kkc/kaas", `{range .status.listeners[?(@.name=="`+listener+`")].brokers[*]}{.host}:{.port} {end}`))
		for _, address := range addresses {
			connection, err := dialer.DialContext(n.t.Context(), "tcp", address)
			if err != nil {
				n.refreshMounts()
				time.Sleep(2 * time.Second)
				return false
			}
			connection.Close()
		}
		return len(addresses) == brokers
	})
}

// handshake returns a broker's refusal of a user's certificate, or else a timeout.
func (l credentials) handshake(ctx context.Context) error {
	config, err := l.tlsConfig()
	if err != nil {
		return err
	}
	connection, err := (&tls.Dialer{Config: config}).DialContext(ctx, "tcp", string(l["bootstrap.servers"]))
	if err != nil {
		return err
	}
	defer connection.Close()
	_ = connection.SetReadDeadline(time.Now().Add(2 * time.Second))
	_, err = connection.Read(make([]byte, 1))
	return err
}

// listWithOpenSSL connects with librdkafka, which has to choose between two CAs of one name.
func (n *namespace) listWithOpenSSL(user credentials) {
	n.t.Helper()
	if _, err := n.run("", "kcat", "-L", "-m", "60", "-b", string(user["bootstrap.servers"]), "-X", "security.protocol=ssl",
		"-X", "ssl.ca.location="+n.tempFile(user["ssl.truststore.crt"]),
		"-X", "ssl.certificate.location="+n.tempFile(user["user.crt"]), "-X", "ssl.key.location="+n.tempFile(user["user.key"])); err != nil {
		n.t.Error(err)
	}
}

// reconnecting is a load whose producer loses each connection after two seconds, because only a new
// connection checks certificates. It writes to the topic with its user's name.
type reconnecting struct {
	*load

	t          *testing.T
	loaded     atomic.Pointer[credentials]
	handshakes atomic.Int64
}

func (n *namespace) startReconnecting(user, authentication string) *reconnecting {
	n.t.Helper()
	n.apply(userWithoutACLs(user, "type: "+authentication) + resource("KafkaTopic", user, "", "{partitions: 6}"))
	n.ready(user)
	n.awaitReason("kafkauser/"+user, "Applied")
	r, secret := &reconnecting{t: n.t}, n.credentialsOf(user)
	r.loaded.Store(&secret)
	options := []kgo.Opt{kgo.SeedBrokers(string(secret["bootstrap.servers"])), kgo.Dialer(r.dial), kgo.WithHooks(r), kgo.MetadataMinAge(250 * time.Millisecond)}
	if password := secret["password"]; len(password) > 0 {
		options = append(options, kgo.SASL(scram.Auth{User: user, Pass: string(password)}.AsSha512Mechanism()))
	}
	r.load = n.startLoad(n.t, user, options...)
	r.goesOn()
	return r
}

func (r *reconnecting) dial(ctx context.Context, network, address string) (net.Conn, error) {
	config, err := r.loaded.Load().tlsConfig()
	if err != nil {
		return nil, err
	}
	connection, err := (&tls.Dialer{NetDialer: &net.Dialer{Timeout: 10 * time.Second}, Config: config}).DialContext(ctx, network, address)
	if err == nil {
		time.AfterFunc(2*time.Second, func() { connection.Close() })
	}
	return connection, err
}

// OnBrokerConnect also sees a broker's refusal, which TLS 1.3 reports only after the handshake.
func (r *reconnecting) OnBrokerConnect(broker kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error) {
	switch {
	case err == nil:
		r.handshakes.Add(1)
	case strings.Contains(err.Error(), "certificate"):
		r.t.Errorf("connect to %s: %v", broker.Host, err)
	}
}

// reload makes the producer use the present content of its Secret.
func (r *reconnecting) reload() {
	r.t.Helper()
	secret := r.n.credentialsOf(r.topic)
	r.loaded.Store(&secret)
	r.goesOn()
}

// goesOn waits for new connections, and then for acknowledgements.
func (r *reconnecting) goesOn() {
	r.t.Helper()
	before := r.handshakes.Load()
	r.n.eventually("the producer connects again", func() bool { return r.handshakes.Load() > before+3 })
	r.load.goesOn()
}
