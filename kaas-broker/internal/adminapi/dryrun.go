package adminapi

// MaxDeletionChecks is the number of topics that one CheckDeletion gets an answer for.
const MaxDeletionChecks = 5000

// CheckDeletion is the tagged field of a DeleteTopics request that names no topics, so that Apache
// Kafka deletes nothing. The response has DeletionOutcomes.
type CheckDeletion struct {
	Topic string   `json:"topic"`
	More  []string `json:"more,omitempty"`
}

// DeletionOutcomes are those that the deletions would have, in the order of the request. More may
// cover only the first of its topics.
type DeletionOutcomes struct {
	Outcome

	More []Outcome `json:"more,omitempty"`
}

// Planned is the tagged field of a CreateTopics, CreatePartitions or IncrementalAlterConfigs request that
// only validates. It has the changes that the client will make first, so that the limits apply to the sum.
type Planned struct {
	// Partitions has the number of new partitions, by the name of a new or existing topic. The empty name
	// has those for whose names the field has no space.
	Partitions map[string]int32 `json:"partitions,omitempty"`
	// ConfigBytes is by how much the keys and values of the topics' settings grow.
	ConfigBytes int64 `json:"configBytes,omitempty"`
}
