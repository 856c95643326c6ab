package api

// A partition has one copy, on the shared volume, and any broker can take it over with every
// acknowledged record. So the replicas that clients are shown are the leader and brokers that stand
// by, as many as the topic's replication factor asks for. Health checks that compare replicas, ISR
// and min.insync.replicas then find a problem exactly when brokers are missing.
//
// Clients are never sent to a standby: Fetch names no preferred read replica.

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
)

// placement is a partition's leader and replicas as clients see them. The lists are shared: do not
// change them.
type placement struct {
	code          int16
	leader, epoch int32
	// The first replica is the leader or, while there is none, the broker that shall lead.
	replicas, isr, offline []int32
}

// predicted is a leadership as Metadata shows it: for maxHold, the assigned broker already leads.
// The epoch stays raised afterwards, or clients would discard the offline state as older.
func (v *clusterView) predicted(led Leadership, client clientProfile) Leadership {
	switch {
	case led.Lost.IsZero():
	case led.Leader == NoBroker:
		if _, code := v.replica(led.Assigned); code == 0 && led.justLost() {
			led.Leader = led.Assigned
		}
		led.Epoch++
	case client.forgetsEpoch:
		// The predicted epoch has not come. The client ignores a lower one, but accepts none.
		led.Epoch = -1
	}
	return led
}

func (v *clusterView) placement(topic *catalog.Topic, partition int32, led Leadership) placement {
	p := placement{code: kerr.LeaderNotAvailable.Code, leader: NoBroker, epoch: led.Epoch}
	first := led.Assigned
	if led.Leader != NoBroker {
		first = led.Leader
		_, p.code = v.replica(first)
	} else if first == NoBroker {
		first = v.orReachable(first) // clients read the replication factor from the list's length
	}
	var online int
	p.replicas, online = v.replicas(first, topic.Replicas[partition], replicaCount(topic, partition, len(v.nodes)))
	if p.code == 0 {
		p.leader, p.isr, p.offline = first, p.replicas[:online], p.replicas[online:]
	} else if led.Leader == NoBroker && led.Assigned == NoBroker {
		p.offline = p.replicas[online:] // the first is only a stand-in
	} else if len(p.replicas) > 0 {
		p.offline = append(p.replicas[:1:1], p.replicas[online:]...)
	}
	return p
}

// replicaCount is how many replicas a partition is shown with in a cluster of so many brokers,
// including fenced ones.
func replicaCount(topic *catalog.Topic, partition int32, brokers int) int {
	count := max(1, cmp.Or(len(topic.Replicas[partition]), int(topic.ReplicationFactor), int(topic.Effective.DefaultReplicationFactor)))
	// Kafka cannot write to a topic with fewer replicas than min.insync.replicas. Here it works, and
	// must look healthy, which at the minimum it would not. Topics whose factor was never recorded
	// come this way too.
	if minimum := int(topic.Effective.MinInSyncReplicas); count < minimum {
		count = min(minimum, brokers) + 1
	}
	return max(1, min(count, brokers))
}

// replicas lists count brokers: first, the online ones of preferred, the online ones that follow
// first by node id, and only then offline ones. online is where those begin.
//
// With kaas.replicas.same.rack, only brokers of first's rack count, and the list may be shorter.
// Rack-aware assignors (KIP-881) take the rack of every replica as local, but only the leader serves.
func (v *clusterView) replicas(first int32, preferred []int32, count int) (list []int32, online int) {
	list, code := v.replica(first)
	if count == 1 || len(list) == 0 {
		return list, len(list)
	}
	at, _ := slices.BinarySearch(v.ring[:len(v.endpoints)], first)
	following := v.ring[at : at+len(v.endpoints)]
	if code == 0 && len(preferred) == 0 && v.racks == nil && count <= len(following) {
		return following[:count:count], count // the usual case allocates nothing
	}
	list = append(make([]int32, 0, count), first)
	fill := func(candidates []int32, wantOnline bool) {
		for _, node := range candidates {
			if v.racks[node] != v.racks[first] {
				continue
			}
			if _, code := v.replica(node); len(list) < count && (code == 0) == wantOnline && !slices.Contains(list, node) {
				list = append(list, node)
			}
		}
	}
	fill(preferred, true)
	fill(following, true)
	online = len(list)
	fill(v.nodes, false)
	return list, online
}
