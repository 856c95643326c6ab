package group

// Type is the protocol that a group as a whole follows.
type Type uint8

// The types of groups.
const (
	Classic  Type = iota // JoinGroup and SyncGroup, or offsets only
	Consumer             // ConsumerGroupHeartbeat (KIP-848); may have classic members, too
	Share                // ShareGroupHeartbeat (KIP-932)
	Streams              // StreamsGroupHeartbeat (KIP-1071)
)

// String returns Kafka's name of the type, as it is on the wire.
func (t Type) String() string {
	switch t {
	case Consumer:
		return "consumer"
	case Share:
		return "share"
	case Streams:
		return "streams"
	default:
		return "classic"
	}
}
