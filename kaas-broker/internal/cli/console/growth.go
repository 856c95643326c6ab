package console

import (
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// growthInterval is the time between two checks for new partitions.
const growthInterval = 2 * time.Second

// growth makes a consumer read the partitions that are added to its topic. All of their records were
// written after the consumer's start, so they are read from offset 0. The client alone would notice
// them after minutes, and begin at their ends.
type growth struct {
	consumption *Consumption
	client      *kgo.Client
	topicID     [16]byte

	mu         sync.Mutex
	partitions int32
	unreported bool // partitions were added since the last call of added
}

// watch checks until ctx ends. It runs beside the reader, so that a frozen broker delays no record.
func (g *growth) watch(ctx context.Context) {
	for retry.Sleep(ctx, growthInterval) == nil {
		g.check(ctx)
	}
}

func (g *growth) check(ctx context.Context) {
	c := g.consumption
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	metadata, _ := kadm.NewClient(g.client).Metadata(ctx, c.Topic) // the reader reports a lasting failure
	topic := metadata.Topics[c.Topic]

	g.mu.Lock()
	defer g.mu.Unlock()
	if differ(g.topicID, topic.ID) || len(topic.Partitions) <= int(g.partitions) {
		return
	}
	starts := map[int32]kgo.Offset{}
	for ; int(g.partitions) < len(topic.Partitions); g.partitions++ {
		starts[g.partitions] = kgo.NewOffset().At(0)
	}
	if c.Group == "" {
		g.client.AddConsumePartitions(map[string]map[int32]kgo.Offset{c.Topic: starts})
	}
	g.client.ForceMetadataRefresh() // a group then rebalances
	g.unreported = true
}

// added checks now, and reports whether partitions were added since its last call. A nil *growth has
// none.
func (g *growth) added(ctx context.Context) bool {
	if g == nil {
		return false
	}
	g.check(ctx)
	g.mu.Lock()
	defer g.mu.Unlock()
	added := g.unreported
	g.unreported = false
	return added
}
