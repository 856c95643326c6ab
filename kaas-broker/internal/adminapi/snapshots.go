package adminapi

import "time"

// SnapshotRequest creates or deletes a snapshot.
type SnapshotRequest[O CreateSnapshot | DeleteSnapshot] struct {
	Name    string `json:"name"`
	Options O      `json:"options"`
	DryRun  bool   `json:"dryRun,omitzero"`
}

// SnapshotChange is any change of the snapshots. Exactly one of Create, Delete and Backup is set.
type SnapshotChange struct {
	Name   string          `json:"name"`
	Create *CreateSnapshot `json:"create,omitempty"`
	Delete *DeleteSnapshot `json:"delete,omitempty"`
	// DryRun only checks the request.
	DryRun bool `json:"dryRun,omitzero"`
	// Backup needs no Name, and has no dry run.
	Backup *BackupChange `json:"backup,omitempty"`
}

// CreateSnapshot starts a snapshot, whose progress SnapshotList.Creations shows. It is refused with
// REASSIGNMENT_IN_PROGRESS while another one is being created.
type CreateSnapshot struct {
	// Request is a random id, by which the controller recognizes a repeat.
	Request string `json:"request"`
	// Keep is the time until the snapshot expires, in nanoseconds.
	Keep time.Duration `json:"keep"`
	// Replace allows an existing name. That snapshot stays until the new one is complete.
	Replace bool `json:"replace,omitzero"`
	// AllowIncomplete leaves out offline partitions instead of failing.
	AllowIncomplete bool `json:"allowIncomplete,omitzero"`
	// Import asks for an import instead. The other options do not apply.
	Import *NewImport `json:"import,omitempty"`
}

// DeleteSnapshot deletes a snapshot, or cancels its creation. An unknown name is RESOURCE_NOT_FOUND.
type DeleteSnapshot struct {
	// BackedUp first stores the snapshot's time as that of the last backup.
	BackedUp bool `json:"backedUp,omitzero"`
	// SameFileSystem says that this backup is on the file system of one of the volumes.
	SameFileSystem bool `json:"sameFileSystem,omitzero"`
	// ID makes a snapshot with another id count as unknown. A controller without SnapshotList.Backup
	// ignores it.
	ID string `json:"id,omitempty"`
}

// SnapshotQuery asks for a SnapshotList.
type SnapshotQuery struct {
	// Sizes asks for Snapshot.ExclusiveBytes, which takes a file call for each file.
	Sizes bool `json:"sizes,omitzero"`
}

// SnapshotList is what the active controller knows of snapshots.
type SnapshotList struct {
	// Snapshots are complete. The oldest comes first.
	Snapshots []Snapshot `json:"snapshots"`
	// Creations are the latest that this controller has started. Only the last can be running.
	Creations []SnapshotCreation `json:"creations,omitempty"`
	// Measuring means that the sizes are not known yet. The client repeats its query.
	Measuring bool `json:"measuring,omitzero"`
	// LastBackup is the time of the newest snapshot that was deleted as backed up.
	LastBackup time.Time    `json:"lastBackup,omitzero"`
	Backup     *BackupState `json:"backup,omitempty"`
}

// Snapshot describes a complete snapshot.
type Snapshot struct {
	Name string `json:"name"`
	// ID tells the snapshot from others that had its name.
	ID string `json:"id,omitempty"`
	// Request is that of CreateSnapshot.
	Request    string    `json:"request,omitempty"`
	Created    time.Time `json:"created,omitzero"`
	Expires    time.Time `json:"expires,omitzero"`
	Partitions int       `json:"partitions"`
	// Bytes is the size of a copy.
	Bytes int64 `json:"bytes"`
	// ExclusiveBytes are in files without another link, whose space a deletion frees.
	ExclusiveBytes *int64 `json:"exclusiveBytes,omitempty"`
	// Missing names the offline partitions that it lacks.
	Missing []string `json:"missing,omitempty"`
	// RemoteTopics have records that are only in remote storage, and RemoteDeleteDelayMs is how long
	// those outlive their deletion.
	RemoteTopics        []string `json:"remoteTopics,omitempty"`
	RemoteDeleteDelayMs int64    `json:"remoteDeleteDelayMs,omitempty"`
	// Import means that it holds the files of a running or killed kaas topics restore.
	Import bool `json:"import,omitzero"`
	// Directories has one path for each volume, as the active controller sees it.
	Directories []string `json:"directories"`
	// Error says why the snapshot cannot be read. Only Name and Directories are set then.
	Error string `json:"error,omitempty"`
}

// SnapshotCreation is the progress or the result of a CreateSnapshot.
type SnapshotCreation struct {
	Name    string `json:"name"`
	Request string `json:"request"`
	// Activity says what is being done, and what is left. It is empty once the creation has ended.
	Activity string `json:"activity,omitempty"`
	// Error says why it has failed.
	Error string `json:"error,omitempty"`
}
