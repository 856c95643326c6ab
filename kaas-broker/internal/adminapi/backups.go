package adminapi

import "time"

// The timing of the lease that a run of `kaas backups create` holds at the active controller. Each new
// controller starts these periods again.
const (
	// BackupRenewal is the time between two renewals.
	BackupRenewal = 10 * time.Second
	// BackupTakeover is the time without a renewal after which another run may take the lease.
	BackupTakeover = 45 * time.Second
	// BackupLapse is the time without a renewal after which the run counts as failed.
	BackupLapse = 5 * time.Minute
)

// BackupStep says what a BackupChange does. Each step may be repeated.
type BackupStep string

const (
	// BackupBegin takes the lease. It is refused with REASSIGNMENT_IN_PROGRESS while another run has it.
	BackupBegin BackupStep = "begin"
	// BackupRenew renews the lease. It is refused with RESOURCE_NOT_FOUND if the run has lost it.
	BackupRenew BackupStep = "renew"
	// BackupOwn replaces the cluster's own backups in a series. It is refused like BackupRenew.
	BackupOwn BackupStep = "own"
	// BackupEnd releases the lease and stores the result. It does nothing if the run has lost the lease.
	BackupEnd BackupStep = "end"
	// BackupAdopt adds to the cluster's own backups in a series, and needs no lease.
	BackupAdopt BackupStep = "adopt"
)

// BackupChange is a step of `kaas backups create` or `adopt`.
type BackupChange struct {
	Step BackupStep `json:"step"`
	// Run is the random id of the run. BackupAdopt has none.
	Run string `json:"run,omitempty"`
	// Series names a repository and a host in it, and Own one or two of their backups.
	Series string   `json:"series,omitempty"`
	Own    []string `json:"own,omitempty"`
	// Failure is empty if the run has succeeded. It becomes a problem, so it must name no topic. With
	// BackupAdopt, it replaces the text of a stored failure.
	Failure string `json:"failure,omitempty"`
}

// BackupState is what the active controller knows of `kaas backups create`.
type BackupState struct {
	ClusterID string `json:"clusterId"`
	// Own has the ids of the backups that count as this cluster's, in all series.
	Own []string `json:"own,omitempty"`
	// Series names the series that those are in.
	Series []string `json:"series,omitempty"`
	// Repaired means that the cluster has been restored or repaired.
	Repaired bool `json:"repaired,omitzero"`
	// LastElsewhere is set if the last backup is on the file system of a volume. It is the time of
	// the last one that is not, or zero.
	LastElsewhere *time.Time `json:"lastElsewhere,omitempty"`
	// RunningSince is zero while no run holds the lease.
	RunningSince time.Time `json:"runningSince,omitzero"`
	// Failure says why the run at FailedAt has failed. It is empty if a backup has succeeded since.
	Failure  string    `json:"failure,omitempty"`
	FailedAt time.Time `json:"failedAt,omitzero"`
}
