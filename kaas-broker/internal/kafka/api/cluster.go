package api

import (
	"cmp"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
)

// Cluster knows the brokers and the partition leaders. Its methods never block and are safe for
// concurrent use. Each uses the newest known state, so the results of two calls may be
// inconsistent.
type Cluster interface {
	// Brokers are all brokers in order of their node ids. Do not change the slice.
	Brokers() []Broker
	// Controller is the controller's node id, or NoBroker.
	Controller() int32
	// Leader returns the leadership of a partition.
	Leader(topic *catalog.Topic, partition int32) Leadership
	// Coordinator is the node id of the broker that leads the slot of a group or transactional id,
	// or NoBroker. That broker may still load the slot.
	Coordinator(id string) int32
}

// NoBroker is the node id that means no broker.
const NoBroker int32 = -1

// Broker is one broker of the cluster.
type Broker struct {
	NodeID int32
	Rack   string // empty: none
	Fenced bool   // it is dead, or cut off, and serves no clients
	// Advertised is where clients of the named listener reach the broker. The port is -1 when it
	// has no such listener.
	Advertised func(listener string) (host string, port int32)
}

// Leadership describes a partition's leader, as far as this broker knows.
type Leadership struct {
	Leader   int32 // node id; NoBroker while no broker leads
	Epoch    int32 // the leader's, or the last one's: never above the true one; -1 if unknown
	Assigned int32 // the intended leader; NoBroker while that is not decided
	// Lost is when this broker saw the leadership of Epoch end, or zero. It is set beside a Leader
	// only if a new controller has revived that leadership, because its fence was never stored.
	Lost time.Time
}

// justLost reports whether the next leader still holds the partition's requests.
func (l Leadership) justLost() bool { return l.Leader == NoBroker && time.Since(l.Lost) < maxHold }

// endpoint returns a broker's address on a listener, or false if it lacks that listener. The rows
// of other APIs have the same fields and are converted from it.
func (b *Broker) endpoint(listener string) (row kmsg.MetadataResponseBroker, reached bool) {
	row.Default()
	row.NodeID = b.NodeID
	row.Host, row.Port = b.Advertised(listener)
	if b.Rack != "" {
		row.Rack = &b.Rack
	}
	return row, row.Port >= 0
}

// broker finds a live broker.
func (h *Handlers) broker(node int32) (*Broker, bool) {
	brokers := h.Cluster.Brokers()
	i, found := slices.BinarySearchFunc(brokers, node, func(b Broker, node int32) int { return cmp.Compare(b.NodeID, node) })
	if !found || brokers[i].Fenced {
		return nil, false
	}
	return &brokers[i], true
}

// endpointOf returns a live broker's address on a listener, or false if there is none.
func (h *Handlers) endpointOf(node int32, listener string) (kmsg.MetadataResponseBroker, bool) {
	b, lives := h.broker(node)
	if !lives {
		return kmsg.MetadataResponseBroker{}, false
	}
	return b.endpoint(listener)
}

// clusterView is the cluster as one response describes it to the clients of one listener. Every
// leader that it names is among its endpoints, or clients would refresh their metadata forever.
type clusterView struct {
	cluster   Cluster
	endpoints []kmsg.MetadataResponseBroker // of live brokers with that listener
	nodes     []int32                       // the ids of all brokers, in order
	codes     []int16                       // for each of nodes: the error code of the partitions that it leads
	// ring is the ids of endpoints, twice in a row: the brokers that follow any one are a slice of it.
	ring []int32
	// racks has each broker's rack if replicas must share the leader's. Otherwise it is nil.
	racks map[int32]string
}

// viewFor builds the view for one response. Partitions whose leader lacks the listener get
// LISTENER_NOT_FOUND, if the client knows that error.
func (h *Handlers) viewFor(listener string, knowsListenerNotFound bool) *clusterView {
	brokers := h.Cluster.Brokers()
	v := &clusterView{
		cluster:   h.Cluster,
		endpoints: make([]kmsg.MetadataResponseBroker, 0, len(brokers)),
		nodes:     make([]int32, len(brokers)),
		codes:     make([]int16, len(brokers)),
	}
	for i := range brokers {
		v.nodes[i] = brokers[i].NodeID
		row, reached := brokers[i].endpoint(listener)
		switch {
		case brokers[i].Fenced || !reached && !knowsListenerNotFound:
			v.codes[i] = kerr.LeaderNotAvailable.Code
		case !reached:
			v.codes[i] = kerr.ListenerNotFound.Code
		default:
			v.endpoints, v.ring = append(v.endpoints, row), append(v.ring, row.NodeID)
		}
	}
	v.ring = append(v.ring, v.ring...)
	if h.Config.SameRackReplicas {
		v.racks = make(map[int32]string, len(brokers))
		for i := range brokers {
			v.racks[brokers[i].NodeID] = brokers[i].Rack
		}
	}
	return v
}

// controller is the node id that clients send administrative requests to. Every broker accepts
// them, so another broker stands in for a controller that the client cannot reach.
func (v *clusterView) controller() int32 { return v.orReachable(v.cluster.Controller()) }

// orReachable returns node if the client reaches it, and otherwise a broker that it does reach.
func (v *clusterView) orReachable(node int32) int32 {
	if _, code := v.replica(node); code != 0 && len(v.endpoints) > 0 {
		return v.endpoints[0].NodeID
	}
	return node
}

// likelyLeader returns the broker at which a client should try a leaderless partition.
func (v *clusterView) likelyLeader(p placement) int32 {
	if len(p.replicas) == 0 {
		return NoBroker
	}
	return v.orReachable(p.replicas[0])
}

// replica is a list of one broker, or of none, and the code for partitions that it leads.
func (v *clusterView) replica(node int32) (list []int32, code int16) {
	if i, known := slices.BinarySearch(v.nodes, node); known {
		return v.nodes[i : i+1 : i+1], v.codes[i]
	}
	if node != NoBroker {
		list = []int32{node}
	}
	return list, kerr.LeaderNotAvailable.Code
}

// Identity is who this broker is.
type Identity struct {
	ClusterID string
	NodeID    int32
}
