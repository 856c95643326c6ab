package observe

import (
	"cmp"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/problems"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

const (
	// missedHeartbeats is the silence that starts controllerGrace. Heartbeats are a second apart.
	missedHeartbeats = 2 * time.Second
	controllerGrace  = 3 * time.Second
	// leaderGrace is longer than a handover, or the first takeover of a new partition.
	leaderGrace = 5 * time.Second
	// StalePolicy is the age at which ACLs and users are stale. It is longer than an election of the
	// controller, and well within the minute in which changes name a fenced broker.
	StalePolicy = 10 * time.Second
	// overloadMemory keeps an overload listed between two clients, and until `kaas status` can
	// connect.
	overloadMemory = 5 * time.Second
)

// gracePeriods times the states that every failover passes through.
type gracePeriods struct {
	mu         sync.Mutex
	silent     time.Time // since when heartbeats are missed
	leaderless onsets[assignment.Key]
}

// leadershipProblems runs on every broker, because there may be no active controller to ask.
func (b *Broker) leadershipProblems(h *ownership.Health) (f findings) {
	g := &b.grace
	g.mu.Lock()
	defer g.mu.Unlock()
	if session, has := b.Cluster.Session(); !has || time.Since(session.Heartbeat) < missedHeartbeats {
		g.silent = time.Time{}
	} else if g.silent = cmp.Or(g.silent, time.Now()); time.Since(g.silent) >= controllerGrace {
		f.addf(declare.NoController, "there is no active controller, or it cannot be reached: failover and topic changes have stopped")
	}
	listed := map[assignment.Key]bool{} // by partitionProblems, with their causes
	for _, failed := range b.failures(h) {
		listed[failed.Key] = true
	}
	partitions, unexplained := 0, false
	var slots []int32
	for _, k := range g.leaderless.lasting(b.withoutLeader.Get(b.layout(), b.leaderless), leaderGrace) {
		if !k.IsSlot() {
			partitions, unexplained = partitions+1, unexplained || !listed[k]
		} else if !listed[k] {
			slots = append(slots, k.Partition)
		}
	}
	if unexplained {
		f.addf(declare.PartitionsOffline, "partitions without a leader: %d", partitions)
	}
	if len(slots) > 0 {
		f.addf(declare.CoordinatorOffline, "the coordinator partitions %v have no leader, so their groups and transactions have stopped", slots)
	}
	return f
}

// leaderless lists the cluster's partitions and slots that have no leader now.
func (b *Broker) leaderless() (all []assignment.Key) {
	for _, topic := range b.Catalog.Snapshot().Topics() {
		for i := range topic.Partitions {
			if b.Cluster.Leader(topic, i) == assignment.NoBroker {
				all = append(all, assignment.Key{Topic: topic.ID, Partition: i})
			}
		}
	}
	assigned := b.Cluster.Assignment().Slots // a single broker has none
	for i := range b.Stores.Slots.Count() {
		k := active.Slot(int32(i))
		elsewhere := i < len(assigned) && assigned[i].Leader != assignment.NoBroker && assigned[i].Leader != b.Config.BrokerID
		if _, here := b.Partitions.Own(k); !here && !elsewhere {
			all = append(all, k)
		}
	}
	return all
}

func (b *Broker) clusterProblems() (f findings) {
	for _, other := range b.Cluster.Assignment().Brokers {
		if other.State == assignment.Fenced {
			f = append(f, problems.Fenced(other.ID, b.Cluster.FencingReason(other.ID)))
		}
	}
	if b.Cluster.DropsOut() {
		f.addf(declare.BrokerUnreachable, "this broker keeps freezing or losing its network: check its machine's CPU, memory and network")
	} else {
		for _, node := range b.Cluster.BrokenLinks() {
			f.addf(declare.BrokerUnreachable, "the peer port of broker %d does not answer, or not always: check the network and its --peer-listener", node)
		}
	}
	if age := b.Cluster.PolicyAge(); age >= StalePolicy {
		f.addf(declare.ACLsStale, "ACLs and users have not been refreshed for %v, and may be out of date: "+
			"this broker cannot read the cluster directory", age.Round(time.Second))
	}
	for _, p := range b.Cluster.Topics().Problems() {
		f.topicf(declare.OtherProblem, p.Topic, "%s", p)
	}
	return f
}

func connectionProblems(listeners []protocol.Overload) (f findings) {
	for _, l := range listeners {
		if time.Since(l.Waited) < overloadMemory {
			f.addf(declare.ConnectionsWaiting, "new connections to listener %s wait at the connection limit: "+
				"raise max.connections, the limit of open files or the memory limit, or find the client that leaks connections", l.Listener)
		}
		if time.Since(l.Failed) < overloadMemory {
			f.addf(declare.ConnectionsWaiting, "listener %s cannot accept connections: %v", l.Listener, l.Err)
		}
		if time.Since(l.Refused) < overloadMemory {
			f.addf(declare.ConnectionsRefused, "listener %s closes connections of an address that exceeds "+
				"max.connections.per.ip or its connection_creation_rate quota", l.Listener)
		}
	}
	return f
}
