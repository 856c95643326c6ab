package console

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
)

// Cluster is the Kafka to talk to.
type Cluster struct {
	// Servers are its bootstrap servers, each as HOST:PORT.
	Servers []string
	// ClientConfig says how to reach them; nil for plaintext.
	ClientConfig *clientconfig.File
	// Timeout bounds the wait for the cluster, whatever the cause. It must be above 0.
	Timeout time.Duration
	// Notice is called with the reason for an unusually long wait.
	Notice func(text string)
}

// connection is a client that can tell why the cluster does not serve a topic.
type connection struct {
	*kgo.Client

	cluster   Cluster
	topic     string
	partition int32 // the only one that is used, or AllPartitions
	// fetcher takes responses of any size. The other client keeps the limit by which it recognizes
	// a TLS listener. It is nil unless the connection is a consumer's scout.
	fetcher *kgo.Client
	// needsTopic ends the wait for a missing topic early.
	needsTopic bool
	// metadata is from the last look that has succeeded, with only the partitions that are used.
	metadata kmsg.MetadataResponseTopic
}

func (c *connection) leader(partition int32) *kgo.Broker {
	for _, p := range c.metadata.Partitions {
		if p.Partition == partition {
			return c.fetcher.Broker(int(p.Leader))
		}
	}
	return c.fetcher.SeedBrokers()[0] // it answers that the partition is gone
}

func (c *connection) admin() *admin.Client { return admin.New(c.Client, answerTime) }

func (c Cluster) connect(ctx context.Context, topic string, partition int32, options ...kgo.Opt) (*connection, error) {
	secured, err := c.ClientConfig.Options(ctx)
	if err != nil {
		return nil, err
	}
	if c.Servers, err = clientconfig.Addresses(c.Servers); err != nil {
		return nil, err
	}
	options = append(append(secured, kgo.SeedBrokers(c.Servers...), kgo.ClientID("kaas"), kgo.DisableClientMetrics()), options...)
	if err := kgo.ValidateOpts(kgo.SeedBrokers(c.Servers...)); err != nil {
		return nil, fmt.Errorf("--bootstrap-server: %w", err)
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		return nil, err
	}
	return &connection{Client: client, cluster: c, topic: topic, partition: partition}, nil
}

// chooseServer keeps only the bootstrap server that answers first. If none does, the command finds
// out why.
func (c *Cluster) chooseServer(ctx context.Context) {
	if len(c.Servers) < 2 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, min(answerTime, c.Timeout))
	defer cancel()
	if client, err := (clientconfig.Cluster{Servers: c.Servers, ClientConfig: c.ClientConfig}).Connect(ctx); err == nil {
		c.Servers = client.OptValue(kgo.SeedBrokers).([]string)
		client.Close()
	}
}
