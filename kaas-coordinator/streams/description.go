package streams

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
)

// Description is a group as StreamsGroupDescribe shows it. What it refers to must not be changed.
type Description struct {
	State           group.State // Empty, NotReady, Assigning, Reconciling or Stable
	Epoch           int32
	AssignmentEpoch int32 // the group epoch that the target assignment was computed for
	// Topology is sorted. If its topics are ready, the internal ones have their partition counts.
	Topology Topology
	Members  []MemberDescription // sorted by id
}

// MemberDescription is one member of a Description.
type MemberDescription struct {
	MemberID                    string
	Epoch                       int32
	InstanceID                  *string
	RackID                      *string
	ClientID                    string
	ClientHost                  string
	TopologyEpoch               int32
	ProcessID                   string
	Endpoint                    *Endpoint
	ClientTags                  []KeyValue
	TaskOffsets, TaskEndOffsets []TaskOffset
	Assignment, Target          Assignment
}

// Summary describes a group for monitoring.
type Summary struct {
	Tasks, Processes int
	// Members is nil if they did not fit.
	Members []MemberDescription
	// NotReady is the reason for the state NotReady, and nil in other states.
	NotReady *Status
	// NotReadyFor is for how long this coordinator has seen the group in that state.
	NotReadyFor time.Duration
}

// NotReadyGroup is a group whose members get no tasks because of its topics.
type NotReadyGroup struct {
	ID     string
	Status Status
	For    time.Duration // as Summary.NotReadyFor
}
