package adminapi

// DeadLetters is the tagged field of a group in DescribeShareGroupOffsets. It is empty in the
// request. The response leaves it out for a group that has neither such a topic nor counts.
type DeadLetters struct {
	// Topic is empty if the group has none now, or if Hidden is set.
	Topic string `json:"topic"`
	// Hidden means that the client may not describe the topic.
	Hidden bool `json:"hidden,omitzero"`
	// Written, Waiting and Dropped count records since the last reset of the group's offsets.
	Written int64 `json:"written"`
	Waiting int64 `json:"waiting"`
	Dropped int64 `json:"dropped"`
}
