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
