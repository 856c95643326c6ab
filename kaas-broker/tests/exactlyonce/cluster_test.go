package exactlyonce

import (
	"context"
	"math/rand/v2"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// cluster is three processes of bin/kaas on one directory, which lead partitions, groups and
// transactions together.
type cluster struct {
	*harness.Cluster
	t *testing.T
}

func (c *cluster) bootstrap() []string { return strings.Split(c.Bootstrap(), ",") }

func (*cluster) dial(ctx context.Context, address string) (net.Conn, error) {
	return (&net.Dialer{Timeout: time.Second}).DialContext(ctx, "tcp", address)
}

func (c *cluster) createTopic(name string, partitions int32) { createTopic(c.t, c, name, partitions) }

// disturb hits any of the brokers: one in three times it is the controller, and one that
// coordinates or leads what a transaction needs is likely.
func (c *cluster) disturb(random *rand.Rand) string {
	victim := c.Brokers[random.IntN(len(c.Brokers))]
	sleepUpTo := func(limit time.Duration) { time.Sleep(time.Duration(random.Int64N(int64(limit)))) }
	switch random.IntN(5) {
	case 0:
		victim.Freeze(c.t)
		sleepUpTo(6 * time.Second) // sometimes others have taken its partitions when it wakes up
		victim.Thaw(c.t)
		return "freeze"
	case 1:
		victim.Stop(c.t)
		victim.Resume(c.t)
		return "restart"
	default:
		victim.Kill(c.t)
		sleepUpTo(4 * time.Second)
		victim.Resume(c.t)
		return "kill"
	}
}

func (*cluster) heal() {}

// TestExactlyOnceOnACluster has slots and partitions of one transaction led by different brokers,
// which are killed, frozen and restarted.
//
//testtier:race
func TestExactlyOnceOnACluster(t *testing.T) {
	playProcesses(t, 3, func(t *testing.T, _ uint64) world {
		return &cluster{harness.StartCluster(t, 3, harness.Options{Overrides: brokerOptions}), t}
	})
}
