package streamsgroup

import (
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// member is one stream thread. Its profile, progress and target change at different times, so each
// has a record of its own.
type member struct {
	id string
	*profile
	*progress
	target grants

	// The rest is not stored.
	offsets, endOffsets taskOffsets
	session             *time.Time // its deadline, shared by all versions of the row
}

const recordsPerMember = 3

// profile is what a member has said about itself.
type profile struct {
	InstanceID       *string            `json:"instance_id,omitempty"`
	RackID           *string            `json:"rack_id,omitempty"`
	ClientID         string             `json:"client_id"`
	ClientHost       string             `json:"client_host"`
	RebalanceTimeout int64              `json:"rebalance_timeout_ms"`
	TopologyEpoch    int32              `json:"topology_epoch"`
	ProcessID        string             `json:"process_id"`
	Endpoint         *streams.Endpoint  `json:"endpoint,omitempty"`
	ClientTags       []streams.KeyValue `json:"client_tags,omitempty"` // sorted
}

// progress is how far a member has come towards its target.
type progress struct {
	Epoch         int32  `json:"epoch"`
	PreviousEpoch int32  `json:"previous_epoch"`
	Assigned      grants `json:"assigned,omitempty"`
	// Revoking has a demoted task as active, while Assigned already has it as standby.
	Revoking grants `json:"revoking,omitempty"`
	Waiting  bool   `json:"waiting,omitempty"` // other members still have a part of its target

	revokeBy time.Time // the rebalance timeout for Revoking; not stored
}

// taskOffsets is a member's latest report.
type taskOffsets struct {
	sorted []streams.TaskOffset
	bytes  int
}

func (m *member) orZero() member {
	if m == nil {
		return member{}
	}
	return *m
}

// equalPlacement compares the fields whose change rebalances the group even for a static member.
func (p *profile) equalPlacement(other *profile) bool {
	return p.TopologyEpoch == other.TopologyEpoch && p.ProcessID == other.ProcessID &&
		equalOptional(p.RackID, other.RackID) && slices.Equal(p.ClientTags, other.ClientTags)
}

func (p *profile) equal(other *profile) bool {
	return p.equalPlacement(other) && equalOptional(p.InstanceID, other.InstanceID) && equalOptional(p.Endpoint, other.Endpoint) &&
		p.ClientID == other.ClientID && p.ClientHost == other.ClientHost && p.RebalanceTimeout == other.RebalanceTimeout
}

func (p *profile) rebalanceTimeout() time.Duration {
	return time.Duration(p.RebalanceTimeout) * time.Millisecond
}

func (p *progress) isReconciled(assignmentEpoch int32) bool {
	return p.Epoch == assignmentEpoch && len(p.Revoking) == 0 && !p.Waiting
}

func (p *progress) equal(other *progress) bool {
	return p.Epoch == other.Epoch && p.PreviousEpoch == other.PreviousEpoch && p.Waiting == other.Waiting &&
		slices.Equal(p.Assigned, other.Assigned) && slices.Equal(p.Revoking, other.Revoking)
}

// allGrants yields each task that the member may run once, in its highest role.
func (p *progress) allGrants(yield func(grant) bool) {
	for _, g := range p.Revoking {
		if !yield(g) {
			return
		}
	}
	for _, g := range p.Assigned {
		if !p.Revoking.has(g.task) && !yield(g) {
			return
		}
	}
}

// findGrant finds a task among those of allGrants.
func (p *progress) findGrant(t task) (grant, bool) {
	if g, found := p.Revoking.find(t); found {
		return g, true
	}
	return p.Assigned.find(t)
}

func equalOptional[T comparable](a, b *T) bool { return a == b || (a != nil && b != nil && *a == *b) }

func valueOf[T any](optional *T) (value T) {
	if optional != nil {
		value = *optional
	}
	return value
}
