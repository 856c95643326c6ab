package observe

import (
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/evidence"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/fitness"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// deadMount says which of the data and cluster directories has lost its mount, or is nil.
func (b *Broker) deadMount() error {
	for _, v := range b.Stores.Volumes.States() {
		if v.State == fitness.Dead && v.Role != fitness.Other {
			return v.Cause
		}
	}
	return nil
}

// mountProblems end when the mount has recovered, although the broker stays a standby for longer.
func (b *Broker) mountProblems() (f findings) {
	saturated := map[string]string{}
	for _, v := range b.Stores.Online() {
		_, saturated[v.ID()] = v.Saturation()
	}
	for _, v := range b.Stores.Volumes.States() {
		switch {
		// The restart of a file server causes single errors.
		case v.Probe.Failing && v.Probe.Streak >= evidence.Tolerated/2 && (v.State != fitness.Dead || v.Recurs):
			f.volumef(declare.WritesFailing, v.Name, "writes to volume %s fail: %v", v.Name, v.Cause)
		case saturated[v.Name] != "":
			f.volumef(declare.CommitsSlow, v.Name, "volume %s is saturated: broker %d transfers %s", b.Describe().volumeName(v.Name), b.Config.BrokerID, saturated[v.Name])
		case v.State == fitness.Slow || v.State == fitness.Hanging:
			f.volumef(declare.CommitsSlow, v.Name, "volume %s is slow on broker %d: %v", b.Describe().volumeName(v.Name), b.Config.BrokerID, v.Cause)
		}
	}
	for _, id := range b.Cluster.SlowBrokers() {
		effect := ""
		if slow, _ := b.Cluster.Assignment().Broker(id); slow.Standby != "" {
			effect = ": it is a standby until it has recovered"
		}
		f.addf(declare.BrokerSlow, "broker %d waits for its storage far longer than another broker%s", id, effect)
	}
	return f
}

func (g *Gauges) observePlacement(o metric.Observer) {
	o.ObserveInt64(g.load, g.broker.Traffic.Load.Total())
	self, _ := g.broker.Cluster.Assignment().Broker(g.broker.Config.BrokerID)
	for _, reason := range []assignment.Standby{
		assignment.OutsideRacks, assignment.Unstable, assignment.Settling, assignment.NoAddress, assignment.Drained,
		assignment.Unreachable, assignment.Slow, assignment.WriteErrors,
	} {
		o.ObserveInt64(g.standby, oneIf(self.Standby == reason), attributes(attribute.String("reason", string(reason))))
	}
}
