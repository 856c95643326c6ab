package integration_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// A broker whose machine is ten days ahead takes over offsets that are seconds old, or one whose
// time is right takes over those of a machine that was behind. In a cluster one such machine is
// enough.
func TestOffsetsAreNotExpiredByAWrongClock(t *testing.T) {
	t.Parallel()
	const wrong = 10 * 24 * time.Hour
	for name, clocks := range map[string][2]time.Duration{"ahead": {0, wrong}, "behind": {-wrong, 0}} {
		t.Run(name, func(t *testing.T) { takeOffsetsOver(t, clocks[0], clocks[1]) })
	}
}

// takeOffsetsOver commits an offset on one machine, and has another one look for expired offsets.
// Each is so far ahead.
func takeOffsetsOver(t *testing.T, first, second time.Duration) {
	t.Helper()
	ahead := func(by time.Duration) func() time.Time { return func() time.Time { return time.Now().Add(by) } }
	options := broker.Options{
		// A new coordinator expires nothing for a tenth of the retention.
		Config: load(t, "--health-addr", "off", "--override", "offsets.retention.check.interval.ms=10", "--override", "offsets.retention.minutes=1"),
		Memory: vfs.NewMem(256 << 20),
	}
	const topic, stays, goes = "orders", 0, 1
	commit := func(client *kgo.Client, partition int32, committed time.Time) {
		t.Helper()
		request := kmsg.NewPtrOffsetCommitRequest()
		request.Group, request.Generation = "shop", -1
		row := kmsg.NewOffsetCommitRequestTopicPartition()
		row.Partition, row.Offset = partition, 7
		if !committed.IsZero() {
			row.Timestamp = committed.UnixMilli()
		}
		request.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{row}}}
		response, err := request.RequestWith(within(t), client)
		if err != nil || response.Topics[0].Partitions[0].ErrorCode != 0 {
			t.Fatalf("commit: %+v, %v", response, err)
		}
	}
	committed := func(client *kgo.Client, partition int32) int64 {
		t.Helper()
		request := kmsg.NewPtrOffsetFetchRequest()
		request.Group = "shop"
		request.Topics = []kmsg.OffsetFetchRequestTopic{{Topic: topic, Partitions: []int32{partition}}}
		response, err := request.RequestWith(within(t), client)
		if err != nil {
			t.Fatal(err)
		}
		return response.Topics[0].Partitions[0].Offset
	}
	versions := kversion.V2_0_0()
	versions.SetMaxKeyVersion(int16(kmsg.OffsetCommit), 1) // in which a commit may say when it was made
	old := kgo.MaxVersions(versions)

	options.Clock = ahead(first)
	b := open(t, options)
	stop := serve(t, b)
	if err := b.CreateTopic(within(t), topic, 2, nil); err != nil {
		t.Fatal(err)
	}
	commit(newClient(t, b, old), stays, time.Time{})
	if err := stop(); err != nil {
		t.Fatal(err)
	}

	options.Clock = ahead(second)
	b = open(t, options)
	serve(t, b)
	client := newClient(t, b, old)
	commit(client, goes, time.Now().Add(-30*24*time.Hour))
	testwait.Until(t, waitTimeout, "one look for expired offsets has seen the whole group", func() bool { return committed(client, goes) == -1 })
	if offset := committed(client, stays); offset != 7 {
		t.Errorf("the offset that was committed seconds ago is %d", offset)
	}
}
