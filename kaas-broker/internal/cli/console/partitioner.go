package console

import (
	"errors"
	"hash/crc32"
	"hash/fnv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

// stickyBytes is how much of the records without a key goes to one partition, as in franz-go.
const stickyBytes = 64 << 10

// ParsePartitioner returns the partitioner that places keys as a client library does by default. It
// also takes the names of the hashes, and librdkafka's names for them.
func ParsePartitioner(name string) (kgo.Partitioner, error) {
	var hasher kgo.PartitionerHasher
	switch strings.ToLower(name) {
	case "java", "franz-go", "murmur2", "murmur2_random": // the client's own
	case "librdkafka", "kcat", "crc32", "consistent", "consistent_random":
		hasher = func(key []byte, partitions int) int { return int(crc32.ChecksumIEEE(key) % uint32(partitions)) }
	case "sarama", "fnv1a", "fnv1a_random":
		hasher = kgo.SaramaCompatHasher(func(key []byte) uint32 {
			hash := fnv.New32a()
			hash.Write(key)
			return hash.Sum32()
		})
	default:
		return nil, errors.New("want java (murmur2, also franz-go), librdkafka (crc32) or sarama (fnv1a)")
	}
	return kgo.UniformBytesPartitioner(stickyBytes, true, true, hasher), nil
}
