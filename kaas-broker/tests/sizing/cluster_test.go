//go:build linux

package sizing

import (
	"crypto/tls"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// cluster is a cluster whose brokers each have a TLS listener, and the load that it gets.
type cluster struct {
	harness.Cluster

	addresses []string // of the TLS listeners
	tls       *tls.Config

	partitions     []topicPartition
	groups         int
	assignedGroups atomic.Int64
}

// startCluster starts a broker for each of the options.
func startCluster(b *testing.B, brokers ...harness.Options) *cluster {
	harness.NeedKaas(b)
	dir := b.TempDir()
	pemFile, roots := harness.WriteCertificate(b)
	c := &cluster{tls: &tls.Config{RootCAs: roots, ServerName: "127.0.0.1"}}
	for _, options := range brokers {
		address := harness.FreeAddress(b)
		options.Dir, options.Listeners = dir, []string{"SSL://" + address}
		options.Overrides = map[string]string{
			"kaas.ssl.certificate.file": pemFile, "kaas.ssl.key.file": pemFile,
			"group.initial.rebalance.delay.ms": "0",
		}
		c.Add(b, options)
		c.addresses = append(c.addresses, address)
	}
	c.Settle(b)
	return c
}

func (c *cluster) client(b *testing.B, options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(c.addresses...), kgo.DialTLSConfig(c.tls))...)
	must.Succeed(b, err)
	b.Cleanup(client.Close)
	return client
}
