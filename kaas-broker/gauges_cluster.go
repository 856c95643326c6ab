package broker

import (
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/kaas-rs/kaas/kaas-broker/internal/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/ownership"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// isController reports whether this broker decides now, as far as it knows.
func (b *Broker) isController() bool {
	if b.member == nil {
		return true
	}
	_, in := b.member.election.InOffice()
	return in
}

// observeCluster shows what only the controller tells, so that sums over all brokers are right.
func (g *gauges) observeCluster(o metric.Observer, own ownership.Counts) {
	brokers := map[assignment.BrokerState]int{assignment.Alive: 1}
	if m := g.broker.member; m != nil {
		brokers = map[assignment.BrokerState]int{assignment.Alive: 0, assignment.Draining: 0, assignment.Fenced: 0}
		for _, b := range m.placement.Current().Brokers {
			brokers[b.State]++
		}
	}
	for state, count := range brokers {
		o.ObserveInt64(g.brokers, int64(count), attributes(attribute.String("state", string(state))))
	}
	o.ObserveInt64(g.topics, int64(g.broker.catalog.Snapshot().Len()))
	o.ObserveInt64(g.allPartitions, int64(g.broker.partitionCount()))
	leaderless := own.Assigned - own.Served
	if g.broker.member != nil {
		leaderless = g.broker.countLeaderless(g.view)
	}
	o.ObserveInt64(g.leaderless, int64(leaderless))
}

// countLeaderless counts the partitions for which clients are told that there is no leader.
func (b *Broker) countLeaderless(view api.Cluster) int {
	count := 0
	for _, topic := range b.catalog.Snapshot().Topics() {
		for partition := range topic.Partitions {
			if view.Leader(topic, partition).Leader == api.NoBroker {
				count++
			}
		}
	}
	return count
}
