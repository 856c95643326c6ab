package brokertest_test

import (
	"crypto/tls"
	"crypto/x509"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
)

func TestTLS(t *testing.T) {
	broker := brokertest.Start(t, brokertest.TLS())
	broker.CreateTopic("orders", 1, nil)
	client := newClient(t, broker, kgo.DialTLSConfig(broker.TLSConfig()))
	produce(t, client, "orders", "before")
	broker.Restart()
	produce(t, client, "orders", "after")

	roots := x509.NewCertPool()
	for _, trusted := range []bool{false, true} {
		conn, err := tls.Dial("tcp", broker.Addr(), &tls.Config{RootCAs: roots, ServerName: "localhost"})
		if (err == nil) != trusted {
			t.Fatalf("trusted: %t, error: %v", trusted, err)
		} else if trusted {
			conn.Close()
		}
		roots.AppendCertsFromPEM(broker.CACertificate())
	}
	if plain := brokertest.Start(t); plain.TLSConfig() != nil || plain.CACertificate() != nil {
		t.Error("a broker without TLS has a certificate")
	}
}

func TestClusterWithTLSAndACLs(t *testing.T) {
	testtier.Change(t)
	cluster := brokertest.StartCluster(t, 2, brokertest.TLS(), brokertest.Authorization())
	cluster.CreateTopic("orders", 1, nil)
	cluster.CreateUser("ada", "secret")
	cluster.Allow("ada", brokertest.Topic("orders"), brokertest.Write)
	client := newClient(t, cluster, kgo.DialTLSConfig(cluster.TLSConfig()), kgo.SASL(plain.Auth{User: "ada", Pass: "secret"}.AsMechanism()))
	for _, leader := range cluster.Brokers() {
		cluster.MoveLeader("orders", 0, leader)
		produce(t, client, "orders", "value")
	}
}
