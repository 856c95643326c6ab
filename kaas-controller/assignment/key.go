package assignment

import (
	"bytes"
	"cmp"

	"github.com/google/uuid"
)

// Key names a partition of a topic, or a slot of the coordinator.
type Key struct {
	Topic     uuid.UUID // uuid.Nil for a slot
	Partition int32     // or the number of the slot
}

// SlotKey is the key of a slot of the coordinator.
func SlotKey(number int32) Key { return Key{Partition: number} }

// Compare orders keys by topic id and then by partition, as cmp.Compare does. Slots come first.
func (k Key) Compare(other Key) int {
	return cmp.Or(bytes.Compare(k.Topic[:], other.Topic[:]), cmp.Compare(k.Partition, other.Partition))
}

// IsSlot reports whether k names a slot of the coordinator.
func (k Key) IsSlot() bool { return k.Topic == uuid.Nil }
