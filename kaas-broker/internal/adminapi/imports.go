package adminapi

import "github.com/google/uuid"

// NewImport makes a CreateSnapshot publish an import: an empty snapshot, which the client fills
// with a part of a backup. Keep stays 0, so that an earlier release refuses the request.
type NewImport struct {
	// Bytes is the size of the content by volume. The empty name means the cluster directory's
	// volume.
	Bytes map[string]int64 `json:"bytes"`
	// FormatLevel is that of the backup.
	FormatLevel int `json:"formatLevel"`
	// Remote means that the client will copy objects, for which the cluster must own its remote
	// store.
	Remote bool `json:"remote,omitzero"`
}

// ImportedTopic makes a CloneTopic read the import that its Snapshot names. An earlier release
// ignores it, and refuses the import as incomplete.
type ImportedTopic struct {
	// Config replaces the settings of the source, which may name other volumes.
	Config map[string]string `json:"config,omitempty"`
	// Volumes names the volume of each partition. Only a dry run reads it, and needs no import.
	Volumes []string `json:"volumes,omitempty"`
	// SourceID is the topic's id in the backup. Only a dry run reads it.
	SourceID uuid.UUID `json:"sourceId,omitzero"`
	// ID is the reserved topic id, to whose prefix the remote segments have been copied. It serves
	// one attempt. Later ones are refused with DUPLICATE_RESOURCE.
	ID uuid.UUID `json:"id,omitzero"`
	// Starts moves the log start of partitions past remote records that are missing.
	Starts map[int32]int64 `json:"starts,omitempty"`
	// GroupsOnly creates no topic, and only asks for CloneState.Groups.
	GroupsOnly bool `json:"groupsOnly,omitzero"`
}
