package assignment

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/google/uuid"
)

// NoBroker marks a partition that has no leader, or no assigned broker.
const NoBroker int32 = -1

// Version orders assignments, first by controller epoch and then by generation.
type Version struct {
	Epoch      int32 `json:"epoch"`      // of the controller
	Generation int64 `json:"generation"` // grows with each change under that epoch
}

// Compare returns -1, 0 or +1, as cmp.Compare does.
func (v Version) Compare(other Version) int {
	return cmp.Or(cmp.Compare(v.Epoch, other.Epoch), cmp.Compare(v.Generation, other.Generation))
}

// Assignment is everything that the controller has decided, at one version. It is deeply immutable,
// because assignments share their unchanged topics.
type Assignment struct {
	Version
	Controller int32       // the node id of the controller that wrote it
	Policy     Version     // of the newest policy; a broker applies that policy first
	Brokers    []Broker    // in order of their ids
	Slots      []Partition // the coordinator partitions, by number

	topics index
}

// BrokerState says whether a broker may lead partitions.
type BrokerState string

// The states of a broker.
const (
	Alive    BrokerState = "alive"
	Draining BrokerState = "draining" // it is shutting down, and still hands over partitions
	Fenced   BrokerState = "fenced"   // it is dead or cut off; its partitions are reassigned
)

// Broker is one process that serves the cluster.
type Broker struct {
	ID          int32       `json:"id"`
	Incarnation int64       `json:"incarnation"` // of two processes with one id, the higher wins
	State       BrokerState `json:"state"`
	Rack        string      `json:"rack,omitempty"`
	Listeners   []Endpoint  `json:"listeners,omitempty"` // where clients reach it
	Peer        string      `json:"peer,omitempty"`      // host:port for other brokers
	Standby     Standby     `json:"standby,omitempty"`
	// Failures counts how often the broker has recently lost its partitions. Each time doubles a
	// backoff, which the next controller continues. It is not sent to brokers.
	Failures int `json:"failures,omitempty"`
}

// Endpoint is the address of one listener, as it is advertised.
type Endpoint struct {
	Name string `json:"name"`
	Host string `json:"host"`
	Port int32  `json:"port"`
}

// TopicState is the stage of a topic's life cycle.
type TopicState string

// The states of a topic. Only Deleting is final.
const (
	Making      TopicState = "making"   // its directories are not durable yet; clients do not see it
	Live        TopicState = "live"     // it is served
	SoftDeleted TopicState = "kept"     // it is out of service, and its data stays
	Deleting    TopicState = "deleting" // its data is being deleted, or is gone
)

// Topic is one incarnation of a topic. It must not be changed once it is part of an assignment:
// change a Clone.
type Topic struct {
	Name       string            `json:"name"`
	ID         uuid.UUID         `json:"id"`
	State      TopicState        `json:"state"`
	Config     map[string]string `json:"config,omitempty"` // the topic's overrides, by Kafka's names
	Partitions []Partition       `json:"partitions"`
	// ReplicationFactor is how many replicas clients are shown. It adds no copies. 0: the brokers'
	// default.
	ReplicationFactor int32 `json:"replicationFactor,omitzero"`
	// Replicas are the lists of brokers that administrators gave for partitions, by partition. They
	// are only shown: Partition.Assigned decides the leader. The lists must not be modified.
	Replicas map[int32][]int32 `json:"replicas,omitempty"`
	// Request identifies the client request that created the topic, and later the one that deleted
	// it, so that a retry is recognized. It is empty if the request cannot be retried.
	Request string `json:"request,omitempty"`
	// Maker is the request that created a topic which another request has since deleted. A retry of
	// the first must not recreate the topic. It is not sent to brokers.
	Maker string `json:"maker,omitempty"`
	// Cleared is when the last data of a deleted topic was removed, and zero until then. The entry
	// stays for another hour, for retried requests and for brokers that were down.
	Cleared time.Time `json:"cleared,omitzero"`
	// Declared is the declaration that was last applied, or nil if the topic was never declared.
	// Only the controller needs it, and it is not sent to brokers.
	Declared *Declaration `json:"declared,omitempty"`
	// KeepFor is how much longer a controller keeps the data of a topic that is out of service.
	KeepFor time.Duration `json:"keepFor,omitzero"` // in nanoseconds
	// PausedBeforeDeletion means that the topic's cleanup was already paused when it was soft-deleted,
	// so that pause does not stop KeepFor. It is not sent to brokers. Earlier releases drop it, and
	// the topic then stays.
	PausedBeforeDeletion bool `json:"pausedBeforeDeletion,omitzero"`
	// Guard is what the topic's declarer asks of the controller. It is not sent to brokers. A
	// controller of a release that does not know it drops it, and the declarer sets it again.
	Guard Guard `json:"guard,omitzero"`
	// Mirror is set on a topic that a mirror has created, until that mirror is deleted.
	Mirror Mirror `json:"mirror,omitzero"`
	// Inherited are the settings that a declaration does not remove by omitting them: those that a
	// mirror has copied from the broker defaults of its source, and a retention that the default would
	// shorten. They outlast the mirror, and are not sent to brokers. The map is replaced, never
	// modified.
	Inherited map[string]string `json:"inherited,omitempty"`
	// EpochFloor is above the leader epochs of a mirror's source. New partitions of this topic start
	// above both it and the cluster's floor. It is not sent to brokers, and earlier releases drop it.
	EpochFloor int32 `json:"epochFloor,omitzero"`
}

// Guard limits what happens to a declared topic. The zero value limits nothing.
type Guard struct {
	// Owner names the declaring object in errors, such as "KafkaTopic kafka/orders".
	Owner string `json:"owner,omitempty"`
	// Locked: clients cannot add partitions, change the configuration or delete the topic.
	Locked bool `json:"locked,omitempty"`
	// Protected: neither clients nor the deletion of the object delete the topic.
	Protected bool `json:"protected,omitempty"`
	// Detached: the object has no effect on the topic, and need not exist.
	Detached bool `json:"detached,omitempty"`
	// KeepFor is the least time for which the topic can be restored after a client has deleted it.
	KeepFor time.Duration `json:"keepFor,omitzero"` // in nanoseconds
	// Readers is the declarer's record of who may read the topic. The controller only stores it. It is
	// a string because guards are compared.
	Readers string `json:"readers,omitempty"`
}

// Declaration is a topic's desired state from outside the cluster, such as a resource of
// Kubernetes. It must not be changed once it is part of a topic.
type Declaration struct {
	Name       string            `json:"name"`                 // of the object that declares the topic
	UID        string            `json:"uid,omitempty"`        // tells objects of one name apart
	Partitions int32             `json:"partitions,omitempty"` // 0: the cluster's default
	Config     map[string]string `json:"config,omitempty"`     // by Kafka's names
	// ReplicationFactor sets Topic.ReplicationFactor; 0 leaves that unchanged.
	ReplicationFactor int32 `json:"replicationFactor,omitzero"`
}

// Partition is a partition of a topic, or a coordinator partition (slot). A cluster of one broker
// keeps the zero value: that broker leads everything, and knows the epochs itself.
type Partition struct {
	Volume string `json:"volume,omitempty"` // empty: the default volume
	// Copy distinguishes the partition's directory from its earlier ones. It is the epoch of the
	// leader that moved the partition there, or 0 if it has never moved.
	Copy int32 `json:"copy,omitzero"`
	// Target is the volume that the partition should move to; empty if it stays.
	Target   string `json:"target,omitempty"`
	Assigned int32  `json:"assigned,omitzero"` // the broker that should lead it
	Leader   int32  `json:"leader,omitzero"`   // its actual leader, as last reported
	Epoch    int32  `json:"epoch,omitzero"`    // of the leader, or of the last one
	Moved    *Move  `json:"moved,omitempty"`   // the last move; nil: it had no earlier leader
	// Pinned says that an administrator has chosen Assigned. The partition leaves it only when that
	// broker stops, dies, is drained or has unhealthy storage. It is not sent to brokers.
	Pinned bool `json:"pinned,omitempty"`
	// Load is the partition's last reported load during a failover, in weighted bytes a second, and
	// otherwise 0. Assigned takes the busiest partitions over first.
	Load int64 `json:"load,omitzero"`
}

// DefaultVolume is the name of the volume that every cluster has: the data directory.
const DefaultVolume = "default"

// Location is where the directory of a partition is.
type Location struct {
	Volume string // its name, never empty
	Copy   int32  // see Partition
}

// Location returns where the directory of the partition is.
func (p *Partition) Location() Location { return Location{cmp.Or(p.Volume, DefaultVolume), p.Copy} }

// Move is the last reassignment of a partition to another broker. It must not be modified. It is
// stored in the file, but not sent to brokers.
type Move struct {
	Time   time.Time `json:"time"`
	From   int32     `json:"from"`
	Reason string    `json:"reason"`
	// CountsFor is set after a move for load. The balancer counts the partition for this broker, so
	// that evening out the counts does not undo the move.
	CountsFor *int32 `json:"countsFor,omitempty"`
	// Former is the broker that has lost the partition because it stopped, failed or became a standby.
	// It gets the partition back if it returns soon after Time.
	Former *int32 `json:"former,omitempty"`
}

// Clone returns a copy that may be changed.
func (t *Topic) Clone() *Topic {
	clone := *t
	clone.Config = maps.Clone(t.Config)
	clone.Partitions = slices.Clone(t.Partitions)
	clone.Replicas = maps.Clone(t.Replicas)
	return &clone
}

// HoldsName reports whether the topic prevents the creation of another one with its name.
func (t *Topic) HoldsName() bool { return t.State == Making || t.State == Live }

// Empty is the assignment of a new cluster.
func Empty() *Assignment { return &Assignment{Controller: NoBroker} }

// Broker finds a broker by its node id.
func (a *Assignment) Broker(id int32) (Broker, bool) {
	i, found := slices.BinarySearchFunc(a.Brokers, id, func(b Broker, id int32) int { return cmp.Compare(b.ID, id) })
	if !found {
		return Broker{}, false
	}
	return a.Brokers[i], true
}

// With returns an assignment that has the given topics, and all other fields from head.
func With(head Assignment, topics []*Topic) *Assignment {
	byID := make(map[uuid.UUID]*Topic, len(topics))
	for _, t := range topics {
		byID[t.ID] = t
	}
	head.topics = index{}.with(byID)
	return &head
}
