package observe

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/problems"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peerjson"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	sampleInterval = 10 * time.Second
	// unreachableGrace takes three samples. The controller fences a dead broker sooner.
	unreachableGrace = 15 * time.Second
)

// The default thresholds of the alert rules.
const (
	hungTransaction = time.Hour
	maxCopyLag      = 256 << 20 // bytes for each partition
	maxMirrorLag    = 5 * time.Minute
)

// Sample looks for the problems that need a rate, the network or a busy lock, until ctx ends.
// FindProblems lists the last result, so /healthz waits for none of these.
func (b *Broker) Sample(ctx context.Context) {
	s := sampler{Broker: b, listing: make(chan struct{}, 1)}
	for retry.Sleep(ctx, sampleInterval) == nil {
		f := slices.Concat(s.unreachablePeers(ctx), b.laggingUploads())
		if b.Groups.OldestTransaction() > hungTransaction {
			f.addf(declare.TransactionHanging, `a transaction has been open for over an hour. Run "kaas transactions list --open" to find it.`)
		}
		b.sampled.Store(&f)
		s.sampleSnapshots(ctx)
	}
}

type sampler struct {
	*Broker
	unreachable onsets[int32]
	listing     chan struct{} // a listing that hangs keeps it
}

// unreachablePeers finds a broken link between two brokers that both reach the controller.
func (s *sampler) unreachablePeers(ctx context.Context) (f findings) {
	var silent []int32
	for _, a := range peerjson.GetAll[json.RawMessage](ctx, s.Cluster.PeerClient(), s.Config.BrokerID, s.Cluster.Assignment().Brokers, problems.Path) {
		if errors.Is(a.Err, peerjson.ErrUnreachable) || errors.Is(a.Err, peerjson.ErrTimeout) {
			silent = append(silent, a.Broker.ID)
		}
	}
	for _, node := range s.unreachable.lasting(silent, unreachableGrace) {
		f.addf(declare.BrokerUnreachable, "the peer port of broker %d does not answer, which stops transactions and share groups: "+
			"check the network and its --peer-listener", node)
	}
	return f
}

func (b *Broker) laggingUploads() (f findings) {
	led := map[string]int64{}
	for _, p := range b.Partitions.Leading() {
		led[p.Topic]++
	}
	for topic, sizes := range b.tieredTopics() {
		if sizes.CopyLagBytes > maxCopyLag*max(led[topic], 1) {
			f.topicf(declare.TieringBehind, topic, "the partitions of topic %s have over %d MiB to upload on average", topic, maxCopyLag>>20)
		}
	}
	return f.abridged()
}
