package source

import (
	"context"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
)

// Client is a client of a source cluster. It is safe for concurrent use.
type Client struct {
	dialer Dialer
	config clientconfig.Inline
	kafka  *kgo.Client
}

// Open returns a client for properties that clientconfig.ParseInline accepts. It connects with the
// first request.
func (d Dialer) Open(properties string) (*Client, error) {
	d = d.withDefaults()
	config, err := clientconfig.ParseInlineWith(properties, func(ctx context.Context, _, address string) (net.Conn, error) {
		return d.connect(ctx, address, nil)
	})
	if err != nil {
		return nil, err
	}
	c := &Client{dialer: d, config: config}
	admit := func(_ kmsg.Key, size int64) error { return checkSize(size, maxClusterReply) }
	if c.kafka, err = c.newKafka(admit, kgo.SeedBrokers(config.Servers...)); err != nil {
		return nil, err
	}
	return c, nil
}

func (c *Client) newKafka(admit admitFunc, options ...kgo.Opt) (*kgo.Client, error) {
	options = append(options,
		kgo.ClientID("kaas-mirror"), kgo.DisableClientMetrics(), kgo.BrokerMaxReadBytes(maxFetchReply),
		// Callers repeat their requests, and show the error meanwhile.
		kgo.RequestRetries(len(c.config.Servers)+1), kgo.AlwaysRetryEOF(), kgo.MetadataMinAge(100*time.Millisecond),
		kgo.Dialer(func(ctx context.Context, _, address string) (net.Conn, error) {
			conn, err := c.dialer.connect(ctx, address, c.config.TLS)
			if err != nil {
				return nil, err
			}
			return newLimitedConn(conn, admit), nil
		}))
	if c.config.SASL != nil {
		options = append(options, kgo.SASL(c.config.SASL))
	}
	client, err := kgo.NewClient(options...)
	return client, Explain(err)
}

// Request is kgo.Client.Request, with an error that is safe to show.
func (c *Client) Request(ctx context.Context, request kmsg.Request) (kmsg.Response, error) {
	response, err := c.kafka.Request(ctx, request)
	return response, Explain(err)
}

// RequestSharded is kgo.Client.RequestSharded, with errors that are safe to show.
func (c *Client) RequestSharded(ctx context.Context, request kmsg.Request) []kgo.ResponseShard {
	shards := c.kafka.RequestSharded(ctx, request)
	for i := range shards {
		shards[i].Err = Explain(shards[i].Err)
	}
	return shards
}

// Close ends all requests, and closes the connections.
func (c *Client) Close() { c.kafka.Close() }
