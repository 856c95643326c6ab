package overload

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// Producers, searches by time and compaction all decompress at once.
func TestLargeCompressedBatchesWaitOrAreRefused(t *testing.T) {
	testtier.Nightly(t)
	const clients, rounds = 8, 2
	p := startPods(t, 1, 256*mib, map[string]string{
		"log.cleanup.policy": "compact", "log.roll.ms": "100", "log.cleaner.backoff.ms": "100", "log.cleaner.min.cleanable.ratio": "0",
	})
	p.createWide(t, 1)
	search := &kmsg.ListOffsetsRequest{Version: 2, ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{
		{Topic: topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{{Timestamp: 1}}},
	}}
	for _, codec := range []batch.Compression{batch.Gzip, batch.Snappy, batch.Lz4, batch.Zstd} {
		for size, want := range map[int]int16{17 * mib: 0, 25 * mib: kerr.MessageTooLarge.Code, 120 * mib: kerr.MessageTooLarge.Code} {
			builder := batch.NewBuilder()
			builder.Compression = codec
			request := produceZeros(t, builder, size, topic, 0)
			together(clients, func(int) {
				for range rounds {
					produced, err := ask[*kmsg.ProduceResponse](p.Bootstrap(), request)
					if err != nil || produced.Topics[0].Partitions[0].ErrorCode != want {
						t.Errorf("%d MiB with %v: %+v, %v", size/mib, codec, produced, err)
					}
					if found, err := ask[*kmsg.ListOffsetsResponse](p.Bootstrap(), search); err != nil || found.Topics[0].Partitions[0].ErrorCode != 0 {
						t.Errorf("search: %+v, %v", found, err)
					}
				}
			})
		}
	}
	wantAlive(t, p.Brokers...)
	must.Succeed(t, createTopic(p.Bootstrap(), "afterwards", 1))
}
