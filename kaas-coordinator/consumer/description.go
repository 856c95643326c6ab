package consumer

import "github.com/kaas-rs/kaas/kaas-coordinator/group"

// Description is a group as ConsumerGroupDescribe shows it.
type Description struct {
	State           group.State // Empty, Assigning, Reconciling or Stable
	Epoch           int32
	AssignmentEpoch int32 // the group epoch that the target assignment was computed for
	Assignor        string
	Members         []MemberDescription // sorted by id
}

// MemberDescription is one member of a Description. Its slices must not be changed.
type MemberDescription struct {
	MemberID   string
	InstanceID *string
	RackID     *string
	Epoch      int32
	ClientID   string
	ClientHost string
	Topics     []string
	Regex      string
	Classic    bool              // the member uses the classic protocol
	Assignment []TopicPartitions // includes partitions that it has yet to revoke
	Target     []TopicPartitions
}
