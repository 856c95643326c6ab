package health

import (
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/manual"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// The field comments in this file are published in docs/reference/metrics.md.

// Report is the body of /healthz. Pointers are null while there is no measurement.
type Report struct {
	// "ok"; "degraded" if problem_list has more than warnings; "failed" if the broker needs a restart.
	Status string `json:"status"`
	// All problems and warnings that this broker knows of.
	ProblemList []Problem `json:"problem_list"`
	// Version of kaas.
	Version string `json:"version"`
	// "dev" in memory, "single" alone on a data directory, or "cluster".
	Mode string `json:"mode"`
	// Cluster id, as in Metadata responses.
	ClusterID string `json:"cluster_id"`
	// Node id of this broker.
	BrokerID int32 `json:"broker_id"`
	// Time since the broker started.
	UptimeMs int64 `json:"uptime_ms"`
	// Whether this broker is the active controller.
	IsController bool `json:"is_controller"`
	// Node id of the active controller; null while none is known.
	ControllerID *int32 `json:"controller_id"`
	// Epoch of the controller that made the current assignment; null outside of a cluster.
	ControllerEpoch *int64 `json:"controller_epoch"`
	// Round-trip time of the last heartbeat to the active controller; null outside of a cluster.
	HeartbeatRTTMs *int64 `json:"heartbeat_rtt_ms"`
	// Time since the last message from the active controller; null outside of a cluster.
	HeartbeatAgeMs *int64 `json:"heartbeat_age_ms"`
	// Generation of the partition assignment that this broker follows; null outside of a cluster.
	AssignmentVersion *int64 `json:"assignment_version"`
	// Time since this broker received that assignment; null outside of a cluster.
	AssignmentAgeMs *int64 `json:"assignment_age_ms"`

	// Time since the broker last confirmed that its ACLs and users are current.
	ACLsAgeMs int64 `json:"acls_age_ms"`

	// Format level of the data directory.
	FormatLevel int `json:"format_level"`
	// Highest format level that this release supports.
	FormatLevelSupported int `json:"format_level_supported"`

	// State of the remote store, if one is configured: "ok", "waiting" for proof that this cluster owns
	// it, "unreachable", "not_owner", or "empty" (no ownership token). Only "ok" uploads and deletes.
	RemoteStorage string `json:"remote_storage,omitempty"`
	// Why requests to the remote store fail, or which object a read found damaged or missing.
	RemoteStorageError string `json:"remote_storage_error,omitempty"`

	// Number of topics in the cluster.
	Topics int `json:"topics"`
	// Partitions that are assigned to this broker.
	PartitionsAssigned int `json:"partitions_assigned"`
	// Assigned partitions that this broker serves.
	PartitionsLed int `json:"partitions_led"`
	// Assigned partitions that this broker is still taking over.
	PartitionsRecovering int `json:"partitions_recovering"`
	// Assigned partitions and coordinator partitions that cannot be served.
	PartitionsFailed []FailedPartition `json:"partitions_failed"`
	// Assigned partitions and coordinator partitions in which a takeover or a read has found damage.
	PartitionsDamaged []DamagedPartition `json:"partitions_damaged"`
	// Coordinator partitions (slots) that are assigned to this broker.
	SlotsAssigned int `json:"coordinator_slots_assigned"`
	// Assigned coordinator partitions that this broker serves.
	SlotsLed int `json:"coordinator_slots_led"`
	// Whether a partition is out of service because a file operation timed out.
	StorageStalled bool `json:"storage_stalled"`
	// Whether a volume refuses records because it is full.
	StorageFull bool `json:"storage_full"`
	// Volumes that refuse records because they are full.
	VolumesFull []FullVolume `json:"volumes_full"`
	// Volumes that have failed a storage trial: they do not fence a replaced leader.
	VolumesUnsafe []UnsafeVolume `json:"volumes_unsafe"`
	// Path and error of a mount that only a restart can repair.
	DeadMount string `json:"dead_mount,omitempty"`
	// Offline volumes. This broker does not serve their partitions.
	OfflineVolumes []OfflineVolume `json:"volumes_away"`
	// The file system of each volume and of the cluster directory.
	FileSystems []FileSystem `json:"file_systems"`
	// The messages of problem_list that have no field of their own, without warnings.
	Problems []string `json:"problems"`
	// Number of batches whose records were decoded, by call site.
	RecordDecodes map[string]int64 `json:"codec_record_decode"`
	// Number of batches that were re-encoded, by call site.
	BatchReencodes map[string]int64 `json:"codec_batch_reencode"`
}

// Problem is an entry of the broker's list of problems.
type Problem struct {
	// Kind of the problem, such as "VolumeFull". Later releases may add kinds.
	Kind string `json:"kind"`
	// "critical", "error" or "warning".
	Severity string `json:"severity"`
	// The fault and the next step.
	Message string `json:"message"`
	// URL of the runbook's section.
	Runbook string `json:"runbook"`
}

// SetProblems sets ProblemList, and the Status that follows from it.
func (r *Report) SetProblems(all []declare.Problem) {
	r.Status, r.ProblemList = "ok", make([]Problem, len(all))
	for i, p := range all {
		r.ProblemList[i] = Problem{string(p.Kind), string(p.Severity()), p.Message, manual.Link(p.Kind.Class().Runbook())}
		if p.Kind == declare.MountDead { // a restart cures no other kind
			r.Status = StatusFailed
		} else if p.Severity() != declare.SeverityWarning && r.Status != StatusFailed {
			r.Status = "degraded"
		}
	}
}

// FailedPartition is a partition that cannot be served.
type FailedPartition struct {
	// Name of the partition.
	Partition string `json:"partition"`
	// The last error.
	Reason string `json:"reason"`
}

// DamagedPartition is a partition whose stored data is corrupt or missing.
type DamagedPartition struct {
	// Name of the topic; "__coordinator" for a coordinator partition.
	Topic string `json:"topic"`
	// Number of the partition.
	Partition int32 `json:"partition"`
	// Whether the partition is offline. Otherwise only reads of the damaged records fail.
	Offline bool `json:"offline"`
	// The file, what is wrong with it, and the next step.
	Reason string `json:"reason"`
}

// FullVolume is a volume, or the cluster directory, that refuses records.
type FullVolume struct {
	// Name of the volume.
	Volume string `json:"volume"`
	// Directory of the volume.
	Path string `json:"path"`
	// The cause and the next step.
	Reason string `json:"reason"`
}

// UnsafeVolume is a volume, or the cluster directory, that has failed a storage trial.
type UnsafeVolume struct {
	// Name of the volume.
	Volume string `json:"volume"`
	// Directory of the volume.
	Path string `json:"path"`
	// What the trial found.
	Reason string `json:"reason"`
	// Whether the volume is used anyway, because of kaas.storage.allow.unsafe.
	InService bool `json:"in_service"`
}

// OfflineVolume is an offline volume: this broker cannot use it.
type OfflineVolume struct {
	// Name of the volume.
	Volume string `json:"volume"`
	// Directory of the volume.
	Path string `json:"path"`
	// Why the volume is offline.
	Reason string `json:"reason"`
}

// FileSystem says what a volume, or the cluster directory, is mounted on.
type FileSystem struct {
	// Name of the volume.
	Volume string `json:"volume"`
	// Directory of the volume.
	Path string `json:"path"`
	// File system type; empty if the mount could not be identified.
	Type string `json:"type"`
	// How leaders check their claim on this volume; see kaas.storage.claim.check.
	ClaimCheck string `json:"claim_check"`
	// Why a cluster could lose records on this file system.
	Unsafe string `json:"unsafe,omitempty"`
	// What to change, once this broker has found NFS directory delegations in use.
	DirectoryDelegations string `json:"directory_delegations,omitempty"`
}
