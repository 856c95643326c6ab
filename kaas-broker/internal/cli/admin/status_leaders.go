package admin

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// handoverTimeout is for brokers up to v0.0.8, whose Metadata shows no leader during a move.
const handoverTimeout = 2 * time.Second

// awaitHandovers fills in the partitions that get a leader within handoverTimeout. Each planned move
// leaves its partition without one for a moment, which is not a problem.
func awaitHandovers(ctx context.Context, broker kmsg.Requestor, topics []kmsg.MetadataResponseTopic) {
	leaderless := partitionsWhere(topics, func(leader int32) bool { return leader < 0 })
	if len(leaderless) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, handoverTimeout)
	defer cancel()
	_ = retry(ctx, func() error { // the caller reports the partitions that are left
		later, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, broker)
		if err != nil {
			return err
		}
		for name, led := range partitionsWhere(later.Topics, func(leader int32) bool { return leader >= 0 }) {
			if p := leaderless[name]; p != nil {
				*p = *led
				delete(leaderless, name)
			}
		}
		if len(leaderless) > 0 {
			return kerr.LeaderNotAvailable
		}
		return nil
	})
}

func partitionsWhere(topics []kmsg.MetadataResponseTopic, match func(leader int32) bool) map[string]*kmsg.MetadataResponseTopicPartition {
	found := map[string]*kmsg.MetadataResponseTopicPartition{}
	for _, t := range topics {
		for i, p := range t.Partitions {
			if t.Topic != nil && match(p.Leader) {
				found[partitionName(*t.Topic, p.Partition)] = &t.Partitions[i]
			}
		}
	}
	return found
}
