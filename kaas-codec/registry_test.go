package codec_test

import (
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-codec"
)

// A server that uses the package's functions never gets a request that only Latest has.
func TestBaselineRefusesNewerVersions(t *testing.T) {
	for _, spec := range latest.Specs() {
		baseline, known := codec.Lookup(spec.Key)
		first, want := baseline.MaxVersion+1, codec.ErrUnsupportedVersion
		if !known {
			first, want = 0, codec.ErrUnknownKey
		}
		for version := first; version <= spec.MaxVersion; version++ {
			request := kmsg.RequestForKey(spec.Key)
			request.SetVersion(version)
			h, body, err := codec.ParseRequestHeader(kmsg.NewRequestFormatter().AppendRequest(nil, request, 1)[4:])
			if err == nil {
				_, err = codec.DecodeRequest(h, body)
			}
			if !errors.Is(err, want) {
				t.Errorf("%s v%d: %v, want %v", spec.Name, version, err, want)
			}
		}
	}
}

// The tags of a Fetch partition are read from the version that defines them, and skipped before.
func TestFetchPartitionTagsByVersion(t *testing.T) {
	for _, version := range []int16{16, 17, 18} {
		partition := kmsg.NewFetchRequestTopicPartition()
		partition.ReplicaDirectoryID, partition.HighWatermark = [16]byte{1}, 42
		request := kmsg.NewPtrFetchRequest()
		request.Topics = []kmsg.FetchRequestTopic{{Partitions: []kmsg.FetchRequestTopicPartition{partition}}}
		got := decoded(t, request, version).Topics[0].Partitions[0]
		if (got.ReplicaDirectoryID[0] == 1) != (version >= 17) || (got.HighWatermark == 42) != (version >= 18) {
			t.Errorf("v%d: directory %x, high watermark %d", version, got.ReplicaDirectoryID, got.HighWatermark)
		}
	}
}
