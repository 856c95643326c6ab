package statuspage

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// Source is the local broker. Its methods never wait for storage or for the network.
type Source interface {
	// Counters, Ends and Brokers are called for every sample, with or without viewers, and must be cheap.
	Counters() Counters
	// Ends returns a new map with the high watermark of each partition that this broker leads.
	Ends() map[PartitionID]int64
	Brokers() (self int32, all []assignment.Broker)
	// Part describes this broker, except for the fields that are computed from samples.
	Part() *Part
	// Metadata describes the cluster as this broker knows it.
	Metadata() Metadata
}

// Counters only grow, except that they restart from zero with a new topic or a reopened volume.
type Counters struct {
	Topics  map[string]Traffic
	Volumes map[string]Syncs
	Calls   map[string]int64 // to the file system, by volume
}

// Traffic counts what clients have produced and fetched.
type Traffic struct{ Records, BytesIn, BytesOut int64 }

func (t Traffic) plus(other Traffic) Traffic {
	return Traffic{t.Records + other.Records, t.BytesIn + other.BytesIn, t.BytesOut + other.BytesOut}
}

// Syncs counts the syncs of a volume and their total duration.
type Syncs struct {
	Count int64
	Took  time.Duration
}

// Metadata is what every broker knows about the cluster.
type Metadata struct {
	ClusterID  string
	Controller int32
	Brokers    []assignment.Broker // in order of their ids
	Topics     []Topic
	Defaults   config.Values // this broker's settings, which topics inherit
}

// Topic is a topic with its partitions, by index.
type Topic struct {
	Name       string
	Partitions []Partition
	Overrides  map[string]string // the settings of the topic itself
}

// Partition is where a partition is led and stored.
type Partition struct {
	Leader int32 // assignment.NoBroker while it has none
	Volume string
}

// Part is one broker's contribution to the page. Brokers of different releases exchange it as JSON:
// add fields, and never change the meaning of one.
type Part struct {
	Node           int32  `json:"node"`
	Version        string `json:"version"`
	UptimeMs       int64  `json:"uptime_ms"`
	Controller     bool   `json:"controller"` // it is the active controller
	HeartbeatAgeMs int64  `json:"heartbeat_age_ms"`
	Load           int64  `json:"load"` // in weighted bytes a second

	ProblemList []declare.Problem `json:"problem_list"`

	Volumes       []Volume         `json:"volumes"`
	Logs          map[string][]Log `json:"logs"` // the partitions that it leads, by topic
	Groups        []Group          `json:"groups"`
	OmittedGroups int              `json:"omitted_groups"`
	// Slots are the coordinator partitions whose groups are listed. It is nil from v0.0.10.
	Slots        *adminapi.Coverage `json:"slots"`
	Moves        []Move             `json:"moves"`                   // only from the active controller
	MirrorTopics []MirrorTopic      `json:"mirror_topics,omitempty"` // only from the active controller

	Backups Backups `json:"backups,omitzero"` // only from the active controller

	// Sampled is always true. Without it, the page of v0.0.10 expects a history in the part.
	Sampled bool `json:"sampled"`
}

// Volume is a volume as one broker sees it.
type Volume struct {
	Name       string `json:"name"`
	Path       string `json:"path"`
	FileSystem string `json:"file_system"`
	TotalBytes int64  `json:"total_bytes"` // 0: unknown
	FreeBytes  int64  `json:"free_bytes"`
	Full       bool   `json:"full"`
	Offline    bool   `json:"offline"`
}

// Log is the extent of a partition.
type Log struct {
	Partition int32 `json:"p"`
	Start     int64 `json:"start,omitzero"`
	End       int64 `json:"end,omitzero"`   // the high watermark
	Bytes     int64 `json:"bytes,omitzero"` // on the volume
	Remote
	// Records is the rate a second. It is nil from a new leader.
	Records *float64 `json:"records,omitempty"`
}

// Remote is what tiered storage has copied, and has yet to copy.
type Remote struct {
	RemoteBytes  int64 `json:"remote_bytes,omitzero"`
	CopyLagBytes int64 `json:"copy_lag_bytes,omitzero"`
}

func (r *Remote) add(other Remote) {
	r.RemoteBytes += other.RemoteBytes
	r.CopyLagBytes += other.CopyLagBytes
}

// Group is a consumer group.
type Group struct {
	Name    string              `json:"name"`
	State   string              `json:"state"`
	Members int                 `json:"members"`
	Offsets map[string][]Offset `json:"offsets"` // by topic
	Type    string              `json:"type"`    // the group protocol
	// Topics are those that it reads, even without an offset or an assignment.
	Topics []string `json:"topics,omitempty"`
	// Consumers are the members, if they fit into the part.
	Consumers []Consumer `json:"consumers,omitempty"`
	// DeadLetters is set for a share group that has a dead-letter topic, or has had one.
	DeadLetters DeadLetters `json:"dead_letters,omitzero"`
	Streams     Streams     `json:"streams,omitzero"`
}

// DeadLetters counts the records that were meant for a share group's dead-letter topic.
type DeadLetters struct {
	Topic   string `json:"topic"`
	Written int64  `json:"written"`
	Dropped int64  `json:"dropped"`
}

// Consumer is a member of a group of any type.
type Consumer struct {
	ID          string             `json:"id"`
	Instance    string             `json:"instance,omitempty"`
	Client      string             `json:"client"`
	Epoch       int32              `json:"epoch"`                 // 0 in a classic group
	Reconciling bool               `json:"reconciling,omitempty"` // it has not reached its target assignment
	Assignment  map[string][]int32 `json:"assignment"`            // by topic, ascending
	Tasks       Tasks              `json:"tasks,omitzero"`
}

// Offset is a committed offset.
type Offset struct {
	Partition int32 `json:"p"`
	Offset    int64 `json:"offset"`
}
