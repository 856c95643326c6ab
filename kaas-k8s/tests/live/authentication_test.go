package live

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// TestAuthentication installs a kaas where every listener requires a different authentication type.
// Its broker becomes ready, `helm test` authenticates with a certificate, and port-forward is no
// way around.
func TestAuthentication(t *testing.T) {
	testtier.Nightly(t)
	inParallel(t)
	n := newNamespace(t, "logins")
	certificate, key := n.certify()
	n.kubectl("create", "secret", "generic", "kaas-tls", "--from-file=tls.crt="+certificate, "--from-file=ca.crt="+certificate, "--from-file=tls.key="+key)

	values := []string{"authorization.type=simple", "authorization.superUsers[0]=User:CN=kaas"}
	for i, kind := range []string{"tls", "oauth", "plain"} {
		for _, value := range []string{
			"name=" + kind, fmt.Sprint("port=", 9095+i), "tls=true", "authentication.type=" + kind,
			"configuration.brokerCertChainAndKey.secretName=kaas-tls",
		} {
			values = append(values, fmt.Sprintf("listeners[%d].%s", i, value))
		}
	}
	values = append(values, "listeners[0].authentication.clientCa.secretName=kaas-tls")
	n.install(append(values, "listeners[1].authentication.checkAudience=false", "listeners[1].authentication.validIssuerUri=https://issuer", "listeners[1].authentication.jwksEndpointUri=https://issuer/keys")...)

	if _, err := n.run("", "helm", "test", "kaas", "--namespace", n.name, "--timeout", waitTimeout.String()); err == nil {
		t.Error("helm test writes without a login")
	}
	if log := n.kubectl("logs", "kaas-test", "-c", "produce"); !strings.Contains(log, "/kaas-test-login/client.properties: no such file") {
		t.Errorf("helm test does not say what it needs: %s", log)
	}
	const properties = "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location=/tls/tls/tls.crt\n" +
		"ssl.keystore.type=PEM\nssl.keystore.location=/kaas-test-login/both.pem\n"
	n.kubectl("create", "secret", "generic", "kaas-test-login", "--from-literal=client.properties="+properties, "--from-literal=both.pem="+read(t, certificate)+read(t, key))
	if _, err := n.run("", "helm", "test", "kaas", "--namespace", n.name, "--timeout", waitTimeout.String()); err != nil {
		t.Errorf("%v\n%s", err, n.kubectl("logs", "kaas-test", "-c", "produce"))
	}

	if out, err := n.tryKubectl("exec", "kaas-0", "--", "/kaas", "users", "list", "--bootstrap-server", "localhost:19092", "--timeout", "5s"); err == nil {
		t.Errorf("whoever forwards a port is let in without a login:\n%s", out)
	}
	n.kubectl("exec", "kaas-0", "--", "/kaas", "users", "list", "--bootstrap-server", "localhost:19092", "--data-dir", "/data")
}

// certify makes a certificate for the brokers that is its own authority, and returns its files.
func (n *namespace) certify() (certificate, key string) {
	n.t.Helper()
	return n.selfSign("kaas-bootstrap", "*.kaas-brokers."+n.name+".svc.cluster.local")
}

func (n *namespace) selfSign(hosts ...string) (certificate, key string) {
	n.t.Helper()
	return n.newCertificate("kaas", "-addext", "subjectAltName=DNS:"+strings.Join(hosts, ",DNS:"))
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
