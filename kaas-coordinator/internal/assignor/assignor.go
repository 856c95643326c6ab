// Package assignor computes the target assignment of a consumer group (KIP-848).
//
// An assignor is a pure function of the members, their subscriptions and their current partitions.
// Its result does not depend on the order of the members, so every coordinator computes the same
// one. Epochs, revocation and storage belong to the caller.
package assignor

import "github.com/google/uuid"

// Assignment lists partitions by topic ID, in ascending order. It is treated as immutable. The
// assignors return no nil Assignment and no topic without partitions.
type Assignment map[uuid.UUID][]int32

// Size returns the number of partitions.
func (a Assignment) Size() (partitions int) {
	for _, indexes := range a {
		partitions += len(indexes)
	}
	return partitions
}

// Member is what an assignor knows of a member.
type Member struct {
	// ID is unique in the group.
	ID string
	// InstanceID is nil unless the member is static.
	InstanceID *string
	// Rack is the member's client.rack, or empty.
	Rack string
	// Topics are the subscribed topics that exist, sorted and without duplicates. Members with
	// equal subscriptions should share one slice, which is then read only once.
	Topics []uuid.UUID
	// Current is the member's previous target. It may name partitions that no longer exist and
	// topics that the member no longer subscribes to.
	Current Assignment
}

// Func gives each partition of each subscribed topic to exactly one of its subscribers. partitions
// is the number of partitions by topic. The result has an entry for each member, in the same order.
type Func func(members []Member, partitions map[uuid.UUID]int32) []Assignment

// ByName returns the assignor that Kafka calls name: "uniform" or "range".
func ByName(name string) (Func, bool) {
	switch name {
	case "uniform":
		return Uniform, true
	case "range":
		return Range, true
	default:
		return nil, false
	}
}
