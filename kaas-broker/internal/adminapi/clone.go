package adminapi

// CloneTopic starts a clone, and its repeats ask for the progress.
type CloneTopic struct {
	// Request is a random UUID, by which each controller recognizes a repeat.
	Request string `json:"request"`
	Source  string `json:"source"`
	Target  string `json:"target"`
	// Snapshot names the snapshot that has the source. Without it, the clone is of the live topic.
	Snapshot string `json:"snapshot,omitempty"`
	// Groups asks for CloneState.Groups.
	Groups bool `json:"groups,omitzero"`
	// SeedGroups goes with Groups, and has the controller write the offsets before the topic
	// appears.
	SeedGroups bool `json:"seedGroups,omitzero"`
	// ReplaceEmpty lets the clone replace a topic named Target that never had a record.
	ReplaceEmpty bool `json:"replaceEmpty,omitzero"`
	// Import is set if Snapshot names an import.
	Import *ImportedTopic `json:"import,omitempty"`
	// Rehearsal goes with Snapshot, and allows a Source that follows a mirror. The clone is promoted by
	// force, and Target and the groups have the rehearsal's prefix.
	Rehearsal *Rehearsal `json:"rehearsal,omitempty"`
	// DryRun only checks the request.
	DryRun bool `json:"dryRun,omitzero"`
}

// CloneState is the progress or the result of a CloneTopic.
type CloneState struct {
	// Started means that this request has started the clone.
	Started bool `json:"started,omitzero"`
	// Activity says what is being done, and what is left.
	Activity string `json:"activity,omitempty"`
	// Ended means that the topic exists, or that the clone has failed with the error of the response.
	Ended bool `json:"ended,omitzero"`

	// EscapesDeny means that an ACL denies reading the source, and none does so for the clone.
	EscapesDeny bool `json:"escapesDeny,omitzero"`
	// Damaged are the clone's partitions that share a file with known damage.
	Damaged []int32 `json:"damaged,omitempty"`
	// Groups are the source's committed offsets at the instant of the clone, which the client commits.
	// They are empty with SeedGroups.
	Groups []GroupOffsets `json:"groups,omitempty"`
	// Seeded are the groups whose offsets the controller has written, or has skipped with an error.
	Seeded []GroupOffsets `json:"seeded,omitempty"`
	// DeniedGroups counts the groups that are left out, because the client lacks Read on them.
	DeniedGroups int `json:"deniedGroups,omitzero"`
	// GroupsUnknown means that an earlier controller has made the clone, and had the offsets.
	GroupsUnknown bool `json:"groupsUnknown,omitzero"`
}

// GroupOffsets are the committed offsets of a group in one topic.
type GroupOffsets struct {
	Group   string            `json:"group"`
	Offsets []CommittedOffset `json:"offsets"`
	// Share marks the start offsets of a share group. They need an import, or SeedGroups.
	Share bool `json:"share,omitzero"`
	// InitialPartitions is share.State.InitialPartitions of a share group.
	InitialPartitions int32 `json:"initialPartitions,omitzero"`
	// Error says why a group of CloneState.Seeded was skipped.
	Error string `json:"error,omitempty"`
}

// CommittedOffset is a group's position in a partition.
type CommittedOffset struct {
	Partition   int32  `json:"partition"`
	Offset      int64  `json:"offset"`
	LeaderEpoch int32  `json:"leaderEpoch"`
	Metadata    []byte `json:"metadata,omitempty"` // need not be UTF-8
}
