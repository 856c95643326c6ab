package declare

import (
	"slices"
	"strings"
)

// ProblemKind classifies a Problem. Later releases may add kinds.
type ProblemKind string

const (
	// NoController means that a broker gets no heartbeats from an active controller.
	NoController ProblemKind = "NoController"
	// PartitionsOffline means that partitions have had no leader for several seconds.
	PartitionsOffline ProblemKind = "PartitionsOffline"
	// PartitionFailed means that a broker cannot open a partition that is assigned to it.
	PartitionFailed ProblemKind = "PartitionFailed"
	// CoordinatorOffline means that a coordinator partition is not served.
	CoordinatorOffline ProblemKind = "CoordinatorOffline"
	// PartitionDamaged means that stored data of a partition is corrupt or missing.
	PartitionDamaged ProblemKind = "PartitionDamaged"
	// StorageStalled means that a file operation has timed out.
	StorageStalled ProblemKind = "StorageStalled"
	// MountDead means that a mount is unusable until the broker restarts.
	MountDead ProblemKind = "MountDead"
	// VolumeFull means that a volume refuses records: it lacks free space or inodes, or a quota is
	// exhausted.
	VolumeFull ProblemKind = "VolumeFull"
	// VolumeOffline means that a broker cannot use a volume.
	VolumeOffline ProblemKind = "VolumeOffline"
	// VolumeUnsafe means that a volume has failed a storage trial.
	VolumeUnsafe ProblemKind = "VolumeUnsafe"
	// ACLsStale means that a broker cannot confirm that its ACLs and users are current.
	ACLsStale ProblemKind = "ACLsStale"
	// ConnectionsWaiting means that a listener is at a connection limit, or cannot accept.
	ConnectionsWaiting ProblemKind = "ConnectionsWaiting"
	// BrokerFenced means that the active controller has fenced a broker.
	BrokerFenced ProblemKind = "BrokerFenced"
	// WritesFailing means that a broker's writes to a volume keep failing, and not for lack of space.
	WritesFailing ProblemKind = "WritesFailing"
	// BrokerSlow means that a broker's writes take much longer than those of the other brokers.
	BrokerSlow ProblemKind = "BrokerSlow"
	// BrokerUnreachable means that a broker that is not fenced does not answer on its peer port.
	BrokerUnreachable ProblemKind = "BrokerUnreachable"
	// RequestsSlow means that requests of producers or consumers wait for seconds, whatever the cause.
	RequestsSlow ProblemKind = "RequestsSlow"
	// ShortOfMemory means that a broker's memory budget delays connections or requests, or refuses new
	// groups, members, offsets or transactional ids.
	ShortOfMemory ProblemKind = "ShortOfMemory"
	// ShortOfCPU means that requests wait for over a second before a broker works on them.
	ShortOfCPU ProblemKind = "ShortOfCPU"
	// RevocationPending means that revoked access is still in force, may be, or returns at a restart.
	RevocationPending ProblemKind = "RevocationPending"
	// CertificateExpired means that a listener's TLS certificate or client CA has expired.
	CertificateExpired ProblemKind = "CertificateExpired"
	// TransactionHanging means that a transaction has been open for over an hour.
	TransactionHanging ProblemKind = "TransactionHanging"
	// TieringStopped means that topics are tiered, and a broker cannot use the remote store.
	TieringStopped ProblemKind = "TieringStopped"
	// RemoteRequestsFailing means that uploads, deletions or remote reads of a partition fail.
	RemoteRequestsFailing ProblemKind = "RemoteRequestsFailing"
	// MirrorStopped means that a mirror has failed, or has failed or blocked topics.
	MirrorStopped ProblemKind = "MirrorStopped"
	// MirrorStalled means that a mirror keeps failing to read its source or to store records.
	MirrorStalled ProblemKind = "MirrorStalled"
	// APIServerUnavailable means that a broker cannot reach the Kubernetes API server, or that its
	// requests are refused.
	APIServerUnavailable ProblemKind = "APIServerUnavailable"
	// OtherProblem is described by its message alone.
	OtherProblem ProblemKind = "Other"
	// VolumeAlmostFull means that less than a tenth of a volume is free.
	VolumeAlmostFull ProblemKind = "VolumeAlmostFull"
	// TeamFull means that the topics of a prefix have reached TopicLimit.MaxBytes, and refuse records.
	// It is a warning, because the cluster is healthy and serves all other topics.
	TeamFull ProblemKind = "TeamFull"
	// TeamAlmostFull means that the topics of a prefix use at least 80% of TopicLimit.MaxBytes.
	TeamAlmostFull ProblemKind = "TeamAlmostFull"
	// TeamsOvercommitted means that the sum of all TopicLimit.MaxBytes exceeds the volumes.
	TeamsOvercommitted ProblemKind = "TeamsOvercommitted"
	// CoordinatorMemoryLow means that a broker's groups, offsets and transactional ids take over
	// 80% of the memory that they may have.
	CoordinatorMemoryLow ProblemKind = "CoordinatorMemoryLow"
	// GroupMetricsOmitted means that an active group has no lag metric, because of the limit on
	// series.
	GroupMetricsOmitted ProblemKind = "GroupMetricsOmitted"
	// StreamsGroupNotReady means that the members of a streams group have had no tasks for a
	// minute, because topics of its topology are missing or have the wrong partition counts.
	StreamsGroupNotReady ProblemKind = "StreamsGroupNotReady"
	// CommitsSlow means that writes to a volume are slow, or that its file calls hang.
	CommitsSlow ProblemKind = "CommitsSlow"
	// CompactionFailing means that a partition's last compaction failed or skipped batches.
	CompactionFailing ProblemKind = "CompactionFailing"
	// ProducersRefused means that a partition has too many idempotent producers, and new ones must wait.
	ProducersRefused ProblemKind = "ProducersRefused"
	// FutureTimestamp means that a record's timestamp is so far ahead that cleanup by time cannot pass it.
	FutureTimestamp ProblemKind = "FutureTimestamp"
	// MoveFailing means that a partition cannot be moved to another volume.
	MoveFailing ProblemKind = "MoveFailing"
	// CleanupPaused means that a topic's retention and compaction are off until its settings are confirmed.
	CleanupPaused ProblemKind = "CleanupPaused"
	// RecordsExpiring means that a soft-deleted topic will expire while another topic has its name.
	RecordsExpiring ProblemKind = "RecordsExpiring"
	// RecordsMissing means that a KafkaTopic was restored or copied without the records of its topic.
	RecordsMissing ProblemKind = "RecordsMissing"
	// RetentionKept means that the brokers' settings omit a retention, and the cluster keeps its last
	// value.
	RetentionKept ProblemKind = "RetentionKept"
	// ACLsNotEnforced means that KafkaUsers declare ACLs, and the brokers have no authorizer.
	ACLsNotEnforced ProblemKind = "ACLsNotEnforced"
	// FileRemoved means that another program has removed a segment, which its leader could restore.
	FileRemoved ProblemKind = "FileRemoved"
	// ConnectionsRefused means that an address exceeds its connection limit or quota.
	ConnectionsRefused ProblemKind = "ConnectionsRefused"
	// CertificateExpiring means that a listener's TLS certificate or client CA expires within seven
	// days.
	CertificateExpiring ProblemKind = "CertificateExpiring"
	// ListenerPending means that an outside listener lacks its address, or a certificate for it.
	ListenerPending ProblemKind = "ListenerPending"
	// FieldsLost means that an older CRD drops fields of Kubernetes resources.
	FieldsLost ProblemKind = "FieldsLost"
	// TieringBehind means that a topic's uploads to the remote store lag.
	TieringBehind ProblemKind = "TieringBehind"
	// MirrorBehind means that a mirror is over five minutes behind its source.
	MirrorBehind ProblemKind = "MirrorBehind"
	// MirrorOffsetsStale means that a mirror does not import some group offsets.
	MirrorOffsetsStale ProblemKind = "MirrorOffsetsStale"
	// MirrorRecordsMissed means that a source has deleted records before they were copied.
	MirrorRecordsMissed ProblemKind = "MirrorRecordsMissed"
	// MirrorRecordsLeftBehind means that a source has records that a promoted topic lacks.
	MirrorRecordsLeftBehind ProblemKind = "MirrorRecordsLeftBehind"
	// MirrorEpochsLow means that the leader epochs for mirrored topics are running out.
	MirrorEpochsLow ProblemKind = "MirrorEpochsLow"
	// SettingsDiffer means that brokers have different values of a setting that must agree. It is a
	// warning, because every rolling change of such a setting causes it.
	SettingsDiffer ProblemKind = "SettingsDiffer"
	// BackupFailed means that a backup has failed or was refused, and that none has succeeded since.
	BackupFailed ProblemKind = "BackupFailed"
	// DeadLettersDropped means that a share group has lately dropped records, because its dead-letter
	// topic could not take them.
	DeadLettersDropped ProblemKind = "DeadLettersDropped"
	// DeadLettersWaiting means that writes to a share group's dead-letter topic keep failing.
	DeadLettersWaiting ProblemKind = "DeadLettersWaiting"
	// OffsetsTopicBehind means that writes to __consumer_offsets keep failing.
	OffsetsTopicBehind ProblemKind = "OffsetsTopicBehind"
)

// Severity says how urgent a problem is.
type Severity string

const (
	// SeverityCritical is SeverityError with a critical alert.
	SeverityCritical Severity = "critical"
	// SeverityError makes `kaas status` fail and /healthz say "degraded".
	SeverityError Severity = "error"
	// SeverityWarning is listed everywhere, and changes neither.
	SeverityWarning Severity = "warning"
)

// ProblemScope says how the reports of several brokers are merged and shown.
type ProblemScope int

const (
	// ScopeBroker is shown with the broker that reports it.
	ScopeBroker ProblemScope = iota
	// ScopeCluster is shown without the broker.
	ScopeCluster
	// ScopeSubject is ScopeCluster, listed once for each volume or partition even if the brokers'
	// messages differ, as in a path or a figure.
	ScopeSubject
)

// ProblemClass is what all problems of one kind share.
type ProblemClass struct {
	Kind     ProblemKind
	Severity Severity
	Scope    ProblemScope
	// Alert names the chart's alert rule, and the section of the runbook.
	Alert string
}

var problemClasses = [...]ProblemClass{
	{NoController, SeverityCritical, ScopeBroker, "KaasNoController"},
	{PartitionsOffline, SeverityCritical, ScopeSubject, "KaasPartitionsWithoutLeader"},
	{PartitionFailed, SeverityCritical, ScopeBroker, "KaasPartitionsWithoutLeader"},
	{CoordinatorOffline, SeverityCritical, ScopeBroker, "KaasCoordinatorSlotsNotServed"},
	{PartitionDamaged, SeverityCritical, ScopeSubject, "KaasPartitionDamaged"},
	{StorageStalled, SeverityCritical, ScopeBroker, "KaasStorageStalled"},
	{MountDead, SeverityCritical, ScopeBroker, "KaasStorageStalled"},
	{VolumeFull, SeverityCritical, ScopeSubject, "KaasVolumeFull"},
	{VolumeOffline, SeverityCritical, ScopeBroker, "KaasVolumeAway"},
	{VolumeUnsafe, SeverityCritical, ScopeBroker, "KaasVolumeUnsafe"},
	{ACLsStale, SeverityCritical, ScopeBroker, "KaasACLsStale"},
	{ConnectionsWaiting, SeverityCritical, ScopeBroker, "KaasConnectionsWaiting"},
	{BrokerFenced, SeverityError, ScopeCluster, "KaasBrokerGone"},
	{WritesFailing, SeverityError, ScopeBroker, "KaasWritesFailing"},
	{BrokerSlow, SeverityError, ScopeCluster, "KaasBrokerSlow"},
	{BrokerUnreachable, SeverityError, ScopeBroker, "KaasProblem"},
	{ShortOfMemory, SeverityError, ScopeBroker, "KaasShortOfMemory"},
	{ShortOfCPU, SeverityError, ScopeBroker, "KaasShortOfCPU"},
	{RequestsSlow, SeverityError, ScopeBroker, "KaasProblem"},
	{RevocationPending, SeverityError, ScopeCluster, "KaasRevocationPending"},
	{CertificateExpired, SeverityError, ScopeBroker, "KaasCertificateExpiring"},
	{TransactionHanging, SeverityError, ScopeBroker, "KaasTransactionHangs"},
	{TieringStopped, SeverityError, ScopeBroker, "KaasTieringStopped"},
	{RemoteRequestsFailing, SeverityError, ScopeBroker, "KaasRemoteRequestsFailing"},
	{MirrorStopped, SeverityError, ScopeCluster, "KaasMirrorTopicsStopped"},
	{MirrorStalled, SeverityError, ScopeCluster, "KaasMirrorStalled"},
	{APIServerUnavailable, SeverityError, ScopeBroker, "KaasProblem"},
	{OtherProblem, SeverityError, ScopeBroker, "KaasProblem"},
	{VolumeAlmostFull, SeverityWarning, ScopeSubject, "KaasVolumeAlmostFull"},
	{TeamFull, SeverityWarning, ScopeCluster, "KaasTeamFull"},
	{TeamAlmostFull, SeverityWarning, ScopeCluster, "KaasTeamAlmostFull"},
	{TeamsOvercommitted, SeverityWarning, ScopeCluster, "KaasProblem"},
	{BackupFailed, SeverityWarning, ScopeCluster, "KaasBackupFailed"},
	{CommitsSlow, SeverityWarning, ScopeCluster, "KaasCommitsSlow"},
	{CoordinatorMemoryLow, SeverityWarning, ScopeBroker, "KaasCoordinatorMemoryLow"},
	{GroupMetricsOmitted, SeverityWarning, ScopeBroker, "KaasGroupMetricsOmitted"},
	{StreamsGroupNotReady, SeverityWarning, ScopeCluster, "KaasProblem"},
	{CompactionFailing, SeverityWarning, ScopeCluster, "KaasProblem"},
	{ProducersRefused, SeverityWarning, ScopeCluster, "KaasProblem"},
	{FutureTimestamp, SeverityWarning, ScopeCluster, "KaasProblem"},
	{MoveFailing, SeverityWarning, ScopeCluster, "KaasProblem"},
	{CleanupPaused, SeverityWarning, ScopeCluster, "KaasProblem"},
	{RecordsExpiring, SeverityWarning, ScopeCluster, "KaasProblem"},
	{RecordsMissing, SeverityWarning, ScopeCluster, "KaasProblem"},
	{RetentionKept, SeverityWarning, ScopeCluster, "KaasProblem"},
	{ACLsNotEnforced, SeverityWarning, ScopeCluster, "KaasProblem"},
	{FileRemoved, SeverityWarning, ScopeCluster, "KaasProblem"},
	{ConnectionsRefused, SeverityWarning, ScopeBroker, "KaasProblem"},
	{CertificateExpiring, SeverityWarning, ScopeBroker, "KaasCertificateExpiring"},
	{ListenerPending, SeverityWarning, ScopeBroker, "KaasProblem"},
	{FieldsLost, SeverityWarning, ScopeCluster, "KaasProblem"},
	{TieringBehind, SeverityWarning, ScopeBroker, "KaasTieringBehind"},
	{MirrorBehind, SeverityWarning, ScopeCluster, "KaasMirrorBehind"},
	{MirrorOffsetsStale, SeverityWarning, ScopeCluster, "KaasMirrorOffsetsStale"},
	{MirrorRecordsMissed, SeverityWarning, ScopeCluster, "KaasMirrorRecordsMissed"},
	{MirrorRecordsLeftBehind, SeverityWarning, ScopeCluster, "KaasMirrorRecordsLeftBehind"},
	{MirrorEpochsLow, SeverityWarning, ScopeCluster, "KaasProblem"},
	{DeadLettersDropped, SeverityWarning, ScopeCluster, "KaasDeadLettersDropped"},
	{DeadLettersWaiting, SeverityWarning, ScopeCluster, "KaasProblem"},
	{OffsetsTopicBehind, SeverityWarning, ScopeCluster, "KaasProblem"},
	{SettingsDiffer, SeverityWarning, ScopeCluster, "KaasProblem"},
}

// ProblemClasses lists the kinds of this release, the gravest first.
func ProblemClasses() []ProblemClass { return slices.Clone(problemClasses[:]) }

// Class returns the class of OtherProblem for a kind that this release does not know.
func (k ProblemKind) Class() ProblemClass {
	for _, class := range &problemClasses {
		if class.Kind == k {
			return class
		}
	}
	return OtherProblem.Class()
}

// Condition is the type and the reason of the Kubernetes condition, and the reason of its events.
func (c ProblemClass) Condition() string {
	if c.Kind == OtherProblem {
		return "OtherProblem"
	}
	return string(c.Kind)
}

// Runbook is the section that says what to do, as a URL relative to the root of a checkout.
func (c ProblemClass) Runbook() string {
	return "docs/runbook.md#" + strings.ToLower(c.Alert)
}
