package adminapi

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// BrokerReport is all that kaas status needs of one broker. It has the parts that the client's ACLs
// on the cluster allow.
type BrokerReport struct {
	Fenced []FencedBroker `json:"fenced,omitempty"`

	// MayDescribeConfigs allows the fields up to MayDescribe, and the names of the volumes.
	MayDescribeConfigs bool              `json:"mayDescribeConfigs"`
	Problems           []declare.Problem `json:"problems,omitempty"`
	ClusterVolume      *VolumeSpace      `json:"clusterVolume,omitempty"`

	// MayDescribe allows the remaining fields.
	MayDescribe bool          `json:"mayDescribe"`
	Roles       []BrokerRole  `json:"roles,omitempty"`
	Volumes     []VolumeUsage `json:"volumes,omitempty"`
	Tiered      TieredSum     `json:"tiered,omitzero"`
	// Only the active controller has a Quorum and Snapshots.
	Quorum    *Quorum      `json:"quorum,omitempty"`
	Snapshots SnapshotList `json:"snapshots,omitzero"`
}

// FencedBroker has the broker's address on the client's listener.
type FencedBroker struct {
	ID   int32   `json:"id"`
	Host string  `json:"host"`
	Port int32   `json:"port"`
	Rack *string `json:"rack,omitempty"`
}

// VolumeUsage sums up one directory of a DescribeLogDirs response.
type VolumeUsage struct {
	VolumeSpace

	Partitions int   `json:"partitions"`
	Bytes      int64 `json:"bytes"`
	ErrorCode  int16 `json:"errorCode,omitzero"`
}

// UsageOf leaves out the copies that moves are making. It does not know the volume's name.
func UsageOf(dir kmsg.DescribeLogDirsResponseDir) VolumeUsage {
	u := VolumeUsage{VolumeSpace: VolumeSpace{Path: dir.Dir, FreeBytes: dir.UsableBytes, TotalBytes: dir.TotalBytes}, ErrorCode: dir.ErrorCode}
	for _, topic := range dir.Topics {
		for _, p := range topic.Partitions {
			if !p.IsFuture {
				u.Partitions++
				u.Bytes += p.Size
			}
		}
	}
	return u
}

// TieredSum is the sum of some tiered partitions.
type TieredSum struct {
	TierSizes

	Partitions int `json:"partitions"`
}

// Quorum is what the active controller knows of the brokers.
type Quorum struct {
	Controller int32 `json:"controller"`
	// Heard is the time of each broker's last heartbeat, by the controller's clock.
	Heard map[int32]time.Time `json:"heard"`
}

// QuorumOf reads a DescribeQuorum response.
func QuorumOf(described *kmsg.DescribeQuorumResponseTopicPartition) *Quorum {
	q := &Quorum{Controller: described.LeaderID, Heard: map[int32]time.Time{}}
	for _, replica := range slices.Concat(described.CurrentVoters, described.Observers) {
		if replica.LastFetchTimestamp > 0 {
			q.Heard[replica.ReplicaID] = time.UnixMilli(replica.LastFetchTimestamp).UTC()
		}
	}
	return q
}
