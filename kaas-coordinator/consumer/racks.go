package consumer

import "github.com/google/uuid"

// Racks is an immutable snapshot of the racks of the partitions' leaders. Snapshots are compared by
// pointer to detect changes. An outdated rack only costs traffic between racks.
type Racks struct {
	// Names lists the brokers' racks, without duplicates or the empty rack. A member with any other
	// rack counts as having none.
	Names []string
	// Leaders has an index into Names for each partition, by topic ID. A partition that is missing,
	// or whose index is out of range, is in no rack.
	Leaders map[uuid.UUID][]int32
	// Stable means that the leaders are expected to stay in these racks. Only then does a group
	// rebalance just to read more partitions in its members' own racks.
	Stable bool
}
