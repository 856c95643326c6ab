package api_test

import (
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestHungVolumeDelaysNoTimeLookupOnAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const hung = 100 // more partitions than one request searches at a time on a volume
		var server coldServer
		_, volumes := withVolumes(t)
		b := newBench(t, server.mount, volumes)
		b.topic("t", hung)
		request := listRequest(10, "t", 0, 1000)
		request.TimeoutMillis, request.Topics[0].Partitions = 2000, nil
		for i := range int32(hung) {
			b.write("t", i, "a")
			request.Topics[0].Partitions = append(request.Topics[0].Partitions, listRequest(10, "t", i, 1000).Topics[0].Partitions...)
		}
		b.topic("other", 1, "kaas.volumes", "bulk")
		b.write("other", 0, "a")
		request.Topics = append(request.Topics, listRequest(10, "other", 0, 1000).Topics...)
		resumed := make(chan struct{})
		defer close(resumed)
		server.cool(func(op vfs.Op) error {
			if op.Kind == vfs.OpReadAt {
				<-resumed
			}
			return nil
		})
		topics := ask[*kmsg.ListOffsetsResponse](b, request).Topics
		stuck, other := topics[0].Partitions[0], topics[1].Partitions[0]
		if stuck.ErrorCode != kerr.RequestTimedOut.Code || other.ErrorCode != 0 || other.Offset != 0 {
			t.Errorf("got %+v and %+v, want a timeout and offset 0", stuck, other)
		}
	})
}
