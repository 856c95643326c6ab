package adminapi

// CheckDeletion is the tagged field of a DeleteTopics request that names no topics, so that an
// earlier release deletes nothing. The response has the Outcome that the topic's deletion would have.
type CheckDeletion struct {
	Topic string `json:"topic"`
}
