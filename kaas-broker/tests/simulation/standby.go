package simulation

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

const (
	drainer = 96 // the machine of the administrator who drains brokers
	// crawl makes a sync take about 100 times as long as usual.
	crawl = 200 * time.Millisecond
)

var standbyKinds = []Kind{ReadOnly, FailWrites, CrawlFiles, DrainBroker}

// newStandby gives one of three seeds a trouble that lasts long enough to make a broker a standby.
func newStandby(seed uint64, brokers int, length time.Duration) Schedule {
	random := rand.New(rand.NewPCG(seed, 4))
	if random.IntN(3) > 0 {
		return nil
	}
	t := NewTrouble(random, brokers, length/2)
	t.Kind, t.Begin = standbyKinds[random.IntN(len(standbyKinds))], time.Duration(random.Int64N(int64(length/2)))
	if t.For += 10 * time.Second; t.Kind == CrawlFiles {
		t.For += 30 * time.Second
	}
	return Schedule{t}
}

// drain does what `kaas brokers drain` and undrain do. Other troubles may make it fail.
func (c *Cluster) drain(node int, drained bool) {
	const timeout = 5 * time.Second
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Bootstrap()...), kgo.Dialer(c.Client(drainer)))
	if err != nil {
		c.t.Errorf("no client for drains: %v", err)
		return
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	c.Notef("%+v", admin.New(client, timeout).SetDrained(ctx, int32(node), drained, false))
}
