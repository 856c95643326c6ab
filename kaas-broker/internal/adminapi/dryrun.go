package adminapi

// Losses is the tagged field of an UpdateFeatures response: what an unsafe downgrade of the format
// level deletes. A request asks for it with an empty one.
type Losses struct {
	// ShareGroups are the first of ShareGroupCount ids. Long ones are shortened.
	ShareGroups     []string `json:"shareGroups,omitempty"`
	ShareGroupCount int      `json:"shareGroupCount,omitzero"`
	// GroupSettings and TopicSettings have the deleted values, by group or topic and by key.
	GroupSettings map[string]map[string]string `json:"groupSettings,omitempty"`
	TopicSettings map[string]map[string]string `json:"topicSettings,omitempty"`
	// LockedOut names the groups with members of the consumer group protocol, for a message.
	LockedOut string `json:"lockedOut,omitempty"`
	// StreamsLockedOut names the streams groups with members, likewise.
	StreamsLockedOut string `json:"streamsLockedOut,omitempty"`
	// Incomplete says why groups may be missing.
	Incomplete string `json:"incomplete,omitempty"`
}

// IsEmpty reports whether there is nothing to tell.
func (l Losses) IsEmpty() bool {
	return l.ShareGroupCount+len(l.GroupSettings)+len(l.TopicSettings) == 0 && l.LockedOut+l.StreamsLockedOut+l.Incomplete == ""
}

// CheckDeletion is the tagged field of a DeleteTopics request that names no topics, so that an
// earlier release deletes nothing. The response has the Outcome that the topic's deletion would have.
type CheckDeletion struct {
	Topic string `json:"topic"`
}
