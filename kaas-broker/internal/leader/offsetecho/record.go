package offsetecho

import (
	"math"
	"strings"
	"unicode/utf16"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-coordinator"
)

// The versions of Kafka's records that every reader of the topic knows.
const (
	offsetKeyVersion   = 1
	groupKeyVersion    = 2
	offsetValueVersion = 3
)

// encode returns a nil value for a removal.
func encode(c *coordinator.OffsetChange) (key, value []byte) {
	if c.Kind == coordinator.GroupRemoved {
		return (&kmsg.GroupMetadataKey{Version: groupKeyVersion, Group: fitted(c.Group)}).AppendTo(nil), nil
	}
	key = (&kmsg.OffsetCommitKey{Version: offsetKeyVersion, Group: fitted(c.Group), Topic: c.Partition.Topic, Partition: c.Partition.Partition}).AppendTo(nil)
	if c.Kind == coordinator.OffsetRemoved {
		return key, nil
	}
	o := &c.Committed
	return key, (&kmsg.OffsetCommitValue{
		Version: offsetValueVersion, Offset: o.Offset, LeaderEpoch: o.LeaderEpoch, Metadata: fitted(o.Metadata), CommitTimestamp: o.CommitTime,
	}).AppendTo(nil)
}

// fitted cuts a text to what a length of 16 bits allows. Replacing invalid UTF-8 can make a client's
// text longer than that.
func fitted(text string) string {
	if len(text) <= math.MaxInt16 {
		return text
	}
	return strings.ToValidUTF8(text[:math.MaxInt16], "")
}

// partitionOf is Kafka's Utils.abs(group.hashCode()) % count.
func partitionOf(group string, count int32) int32 {
	hash := int32(0)
	for _, unit := range utf16.Encode([]rune(group)) {
		hash = 31*hash + int32(unit)
	}
	if hash == math.MinInt32 {
		return 0
	}
	return max(hash, -hash) % count
}
