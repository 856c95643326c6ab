package simulation

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// epochWatcher follows Metadata as the Java client does, which ignores a lower leader epoch than it
// has seen. A predicted epoch that no leader reaches would leave it at the wrong broker for good.
type epochWatcher struct {
	*connection
	run  *run
	seen [partitions]int32
}

func newEpochWatcher(r *run) *epochWatcher {
	return &epochWatcher{connection: r.connect("", rand.New(rand.NewPCG(r.seed, 99))), run: r}
}

func (w *epochWatcher) watch(ctx context.Context) {
	for ctx.Err() == nil {
		w.refresh()
		time.Sleep(50 * time.Millisecond)
	}
}

// refresh asks one broker for a while, and reports whether it has accepted all of the last answer.
func (w *epochWatcher) refresh() (accepted bool) {
	if !w.dialTo(w.bootstrap[w.random.IntN(len(w.bootstrap))]) {
		return false
	}
	defer w.close()
	hello := &kmsg.ApiVersionsRequest{Version: 3, ClientSoftwareName: "apache-kafka-java", ClientSoftwareVersion: "4.4.0"}
	if _, err := exchange[*kmsg.ApiVersionsResponse](w.connection, hello, time.Second); err != nil {
		return false
	}
	request := &kmsg.MetadataRequest{Version: 9, Topics: []kmsg.MetadataRequestTopic{{Topic: new(steady)}}}
	for range 20 {
		response, err := exchange[*kmsg.MetadataResponse](w.connection, request, time.Second)
		if err != nil {
			return false
		}
		accepted = len(response.Topics[0].Partitions) > 0
		for _, p := range response.Topics[0].Partitions {
			if p.LeaderEpoch < 0 || p.LeaderEpoch >= w.seen[p.Partition] {
				w.seen[p.Partition] = p.LeaderEpoch
			}
			accepted = accepted && p.Leader >= 0 && p.LeaderEpoch == w.seen[p.Partition]
		}
		time.Sleep(50 * time.Millisecond)
	}
	return accepted
}

func (w *epochWatcher) judge() {
	w.run.await("leaders with the epochs that Metadata has predicted", func(ctx context.Context) {
		for ctx.Err() == nil && !w.refresh() {
			time.Sleep(100 * time.Millisecond)
		}
	}, func() {})
}
