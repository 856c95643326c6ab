package assignment

import "github.com/google/uuid"

// Key names a partition of a topic, or a slot of the coordinator.
type Key struct {
	Topic     uuid.UUID // uuid.Nil for a slot
	Partition int32     // or the number of the slot
}

// SlotKey is the key of a slot of the coordinator.
func SlotKey(number int32) Key { return Key{Partition: number} }

// IsSlot reports whether k names a slot of the coordinator.
func (k Key) IsSlot() bool { return k.Topic == uuid.Nil }
