package admin

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
	backoff "github.com/kaas-rs/kaas/kaas-storage/retry"
)

// failoverTimeout is longer than kaas and Apache Kafka take to fence a frozen broker.
const failoverTimeout = 12 * time.Second

// Connect is cluster.Connect for a command that changes or lists something. While the cluster lists a
// broker that has stopped, it waits for the failover: a request to that broker would fail or hang, and
// a change cannot safely be repeated. If the broker stays listed, it returns a client anyway.
func Connect(ctx context.Context, cluster clientconfig.Cluster) (*kgo.Client, error) {
	client, err := cluster.Connect(ctx)
	if err != nil || cluster.StartTimeout == nil {
		return client, err
	}
	waiting, cancel := withPartOf(ctx, failoverTimeout)
	defer cancel()
	notice := sync.OnceFunc(func() { cluster.Notice("waiting for the failover of a broker that does not answer") })
	for !route.AllRun(waiting, client) && waiting.Err() == nil {
		notice()
		client.Close() // it caches the brokers and their roles
		_ = backoff.Sleep(waiting, 2*retryInterval)
		if client, err = cluster.Connect(ctx); err != nil {
			return nil, fmt.Errorf("during a failover: %w", err)
		}
	}
	return client, nil
}

// withPartOf bounds a wait, and leaves at least half of the command's time for what follows.
func withPartOf(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	if deadline, has := ctx.Deadline(); has {
		limit = min(limit, time.Until(deadline)/2)
	}
	return context.WithTimeout(ctx, limit)
}
