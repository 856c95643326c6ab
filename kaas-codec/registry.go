package codec

import (
	"cmp"
	"slices"
)

// Registry is a set of request keys with their versions. The package's functions Specs, Lookup,
// ParseRequestHeader and DecodeRequest use a registry that never grows, so that a server does not
// accept a version that its handlers were not written for. Latest has the newer versions.
type Registry struct {
	specs []ApiSpec // ascending by key
}

// newerVersions are the highest versions in Apache Kafka 4.4.0, where they are above those of
// specs.
var newerVersions = map[int16]int16{
	0:  13, // Produce
	1:  18, // Fetch
	2:  11, // ListOffsets
	3:  13, // Metadata
	8:  10, // OffsetCommit
	9:  10, // OffsetFetch
	10: 6,  // FindCoordinator
	15: 6,  // DescribeGroups
	16: 5,  // ListGroups
	18: 5,  // ApiVersions
	22: 5,  // InitProducerId; Kafka marks v6 as unstable and does not advertise it
	24: 5,  // AddPartitionsToTxn
	25: 4,  // AddOffsetsToTxn
	26: 5,  // EndTxn
	27: 2,  // WriteTxnMarkers
	28: 6,  // TxnOffsetCommit
	35: 5,  // DescribeLogDirs
	42: 3,  // DeleteGroups
	45: 1,  // AlterPartitionReassignments
	55: 2,  // DescribeQuorum
	57: 2,  // UpdateFeatures
	66: 2,  // ListTransactions
	74: 1,  // ListClientMetricsResources, which Kafka 4.1 renamed to ListConfigResources
}

// newerKeys are the keys that only the latest registry has.
var newerKeys = []ApiSpec{
	{68, "ConsumerGroupHeartbeat", 0, 1, 0},
	{69, "ConsumerGroupDescribe", 0, 1, 0},
	{76, "ShareGroupHeartbeat", 1, 1, 0},
	{77, "ShareGroupDescribe", 1, 1, 0},
	{78, "ShareFetch", 1, 2, 0},
	{79, "ShareAcknowledge", 1, 2, 0},
	{88, "StreamsGroupHeartbeat", 0, 1, 0},
	{89, "StreamsGroupDescribe", 0, 1, 0},
	{90, "DescribeShareGroupOffsets", 0, 1, 0},
	{91, "AlterShareGroupOffsets", 0, 0, 0},
	{92, "DeleteShareGroupOffsets", 0, 0, 0},
}

var (
	baseline = Registry{specs}
	latest   = newLatest()
)

func newLatest() Registry {
	all := slices.Concat(specs, newerKeys)
	for i := range all {
		all[i].MaxVersion = max(all[i].MaxVersion, newerVersions[all[i].Key])
	}
	slices.SortFunc(all, func(a, b ApiSpec) int { return cmp.Compare(a.Key, b.Key) })
	return Registry{all}
}

// Latest returns the registry of everything that this release decodes: the keys of Specs and those
// of the consumer group protocol (KIP-848), of share groups (KIP-932) and of streams groups
// (KIP-1071), up to their versions in Apache Kafka 4.4.0. It grows with later releases, so a server
// should advertise only the versions that it implements.
func Latest() Registry { return latest }

// Specs returns every row, ascending by key. The slice is the caller's.
func (r Registry) Specs() []ApiSpec { return slices.Clone(r.specs) }

// Lookup returns the row of a key, and whether the registry has one.
func (r Registry) Lookup(key int16) (ApiSpec, bool) {
	at, found := slices.BinarySearchFunc(r.specs, key, func(s ApiSpec, k int16) int {
		return int(s.Key) - int(k)
	})
	if !found {
		return ApiSpec{}, false
	}
	return r.specs[at], true
}
