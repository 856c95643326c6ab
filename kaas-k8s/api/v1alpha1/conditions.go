package v1alpha1

// ConditionReady is the type of the condition that says whether an object is as declared.
const ConditionReady = "Ready"

// Reasons of ConditionReady that have a meaning beyond their message.
const (
	// ReasonNoController comes with the status Unknown: no controller has answered for a while.
	ReasonNoController = "NoController"
	// ReasonDataMissing comes with the status False: the volume does not know the topic of
	// status.topicId, probably because it is the wrong volume.
	ReasonDataMissing = "DataMissing"
	// ReasonInvalidVolumeBinding comes with the status False: spec.storage names a volume that is
	// not there, or no volume that it allows takes partitions.
	ReasonInvalidVolumeBinding = "InvalidVolumeBinding"
	// ReasonForbidden comes with the status False: the resource's author may not ask for it, or for
	// the parts that the message names.
	ReasonForbidden = "Forbidden"
	// ReasonACLsNotEnforced comes with the status False: a KafkaUser has spec.authorization, and the
	// brokers have no authorizer. The user gets no new credentials, and keeps those that it has.
	ReasonACLsNotEnforced = "ACLsNotEnforced"
	// ReasonOwnedByTeam comes with the status False: the resource is in the brokers' namespace, and
	// has no effect because its name belongs to a team.
	ReasonOwnedByTeam = "OwnedByTeam"
)

// Conditions of a KafkaCluster that the active controller sets to True while a fault lasts, and
// removes afterwards. Each is also its own reason, and a reason of ConditionReady.
const (
	// ConditionDataMissing names the topics whose status.topicId the volume lacks, if it has no other
	// topics either.
	ConditionDataMissing = "DataMissing"
	// ConditionVolumeFull names the volumes that refuse records.
	ConditionVolumeFull = "VolumeFull"
	// ConditionCoordinatorDamaged names the damaged partitions of the group and transaction
	// coordinator.
	ConditionCoordinatorDamaged = "CoordinatorDamaged"
	// ConditionTieringStopped says why a broker cannot use the remote store that topics need.
	ConditionTieringStopped = "TieringStopped"
)

// ConditionRevocationPending is True on a KafkaCluster while revoked access may still be in force,
// and absent otherwise. Clients are served meanwhile, so it does not change ConditionReady. It is
// also the reason of events.
const ConditionRevocationPending = "RevocationPending"

// ConditionBackupFailed is True on a KafkaCluster from a failed or refused backup until a backup
// succeeds, and absent otherwise. It does not change ConditionReady. The active controller sets it with
// the same reason.
const ConditionBackupFailed = "BackupFailed"

// ReasonBackupJobFailed is the reason with which the operator sets ConditionBackupFailed: a backup's Job
// has failed or has not begun, and the brokers have not heard from it.
const ReasonBackupJobFailed = "BackupJobFailed"

// FaultConditions lists the conditions that make a KafkaCluster not ready, the gravest first.
func FaultConditions() []string {
	return []string{ConditionDataMissing, ConditionVolumeFull, ConditionCoordinatorDamaged, ConditionTieringStopped}
}
