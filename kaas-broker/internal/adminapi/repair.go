package adminapi

import (
	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// RepairTopicPrefix may precede RepairRequest.Topic. It tells a user's topic that is named
// declare.CoordinatorTopic from the coordinator partitions.
const RepairTopicPrefix = "topic:"

// RepairTopic returns the RepairRequest.Topic for a damaged partition.
func RepairTopic(p declare.Problem) string {
	if p.Topic == declare.CoordinatorTopic && p.TopicID != uuid.Nil {
		return RepairTopicPrefix + p.Topic
	}
	return p.Topic
}

// RepairRequest repairs a partition. Brokers that it is not assigned to answer NOT_LEADER_OR_FOLLOWER.
type RepairRequest struct {
	Topic     string `json:"topic"` // declare.CoordinatorTopic for a coordinator partition
	Partition int32  `json:"partition"`
	DryRun    bool   `json:"dryRun"`
}

// RepairReport is the result of a repair or of its dry run.
type RepairReport struct {
	storage.Repair

	// Done is false in a dry run, and if the log is sound.
	Done      bool   `json:"done"`
	Volume    string `json:"volume"`
	Directory string `json:"directory"` // of the partition, as the broker sees it
	// Unfinished are the transactions that coordinators have found affected.
	Unfinished []UnfinishedTransaction `json:"unfinished,omitempty"`
	// TransactionalIDs belong to the producer ids of Aborted and Committed, as far as coordinators have them.
	TransactionalIDs map[int64]string `json:"transactionalIds,omitempty"`
	// Hanging are the transactions that were aborted because a coordinator partition has lost them.
	// SweepError says why there may be more. The slot's broker aborts those when it can.
	Hanging    []HangingTransaction `json:"hanging,omitempty"`
	SweepError string               `json:"sweepError,omitempty"`
}

// HangingTransaction was open in a partition, and no coordinator would have ended it.
type HangingTransaction struct {
	Topic       string `json:"topic"`
	Partition   int32  `json:"partition"`
	FirstOffset int64  `json:"firstOffset"`
	ProducerID  int64  `json:"producerId"`
	ID          string `json:"transactionalId,omitempty"` // empty if no coordinator has the producer id
}

// UnfinishedTransaction was ongoing or waited for its markers when a repair began.
type UnfinishedTransaction struct {
	ID         string `json:"transactionalId"`
	ProducerID int64  `json:"producerId"`
	// Committed means that its commit was decided before the damage was known.
	Committed bool `json:"committed,omitzero"`
	Fenced    bool `json:"fenced,omitzero"`
}

// RepairResponse answers a RepairRequest.
type RepairResponse struct {
	Report RepairReport `json:"report"`
	// AssignedTo goes with NOT_LEADER_OR_FOLLOWER, and is the live broker to ask instead.
	AssignedTo *int32 `json:"assignedTo,omitempty"`
}
