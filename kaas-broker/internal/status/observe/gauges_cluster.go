package observe

import (
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
)

// observeCluster runs on the active controller only, so that sums over all brokers are right.
func (g *Gauges) observeCluster(o metric.Observer) {
	for state, count := range g.broker.Cluster.BrokerStates() {
		o.ObserveInt64(g.brokers, int64(count), attributes(attribute.String("state", string(state))))
	}
	topics := g.broker.Catalog.Snapshot()
	o.ObserveInt64(g.topics, int64(topics.Len()))
	o.ObserveInt64(g.allPartitions, int64(topics.Partitions()))
	o.ObserveInt64(g.leaderless, int64(g.broker.Cluster.Leaderless()))
	policy := g.broker.Policy()
	o.ObserveInt64(g.users, int64(len(policy.Users)))
	o.ObserveInt64(g.acls, int64(len(policy.Rules)))
	o.ObserveInt64(g.quotas, int64(len(policy.Quotas)))
	if size := g.broker.Cluster.AssignmentBytes(); size > 0 {
		o.ObserveInt64(g.assignmentSize, size)
	}
}
