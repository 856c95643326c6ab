package offset

import (
	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// Decode reads the latest write from the value of an offset record or of a pending one. An unknown
// version is a *slot.VersionError. Nothing is kept of the argument.
func Decode(kind slot.Kind, value []byte) (Committed, error) {
	v, err := decodeValue(kind, value)
	return v.Committed, err
}

// Removal is TargetRemoval for all topic ids.
func (o *Offsets) Removal(group string, partitions []Partition) []slot.Record {
	return o.TargetRemoval(group, Targets(partitions, uuid.Nil))
}
