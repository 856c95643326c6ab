package logdirs

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
)

// ErrTryAgain means that a move could not be requested, because the partition's leader is changing
// or unreachable.
var ErrTryAgain = errors.New("the partition has no leader at the moment")

// Send asks the partitions' leaders to move them to their destinations, and does not wait for the
// moves. It returns an error for each partition that was refused.
func (v *View) Send(ctx context.Context, cluster *kgo.Client, partitions []Partition, destinations map[Place]string) map[Place]error {
	refused := map[Place]error{}
	requests := map[int32]*kmsg.AlterReplicaLogDirsRequest{}
	for _, p := range partitions {
		path, known := v.paths[p.Broker][destinations[p.Place]]
		if !known {
			refused[p.Place] = fmt.Errorf("broker %d is not configured with the volume %s", p.Broker, destinations[p.Place])
			continue
		}
		if requests[p.Broker] == nil {
			requests[p.Broker] = kmsg.NewPtrAlterReplicaLogDirsRequest()
		}
		addTo(requests[p.Broker], path, p.Place)
	}
	for broker, request := range requests {
		answer, err := route.To(ctx, cluster, broker).Request(ctx, request)
		if err != nil {
			for _, dir := range request.Dirs {
				for _, topic := range dir.Topics {
					refused[Place{topic.Topic, topic.Partitions[0]}] = fmt.Errorf("%w: ask broker %d: %w", ErrTryAgain, broker, err)
				}
			}
			continue
		}
		for _, topic := range answer.(*kmsg.AlterReplicaLogDirsResponse).Topics {
			for _, row := range topic.Partitions {
				if err := refusal(row.ErrorCode, nil); errors.Is(err, kerr.ReplicaNotAvailable) || kerr.IsRetriable(err) && !errors.Is(err, kerr.KafkaStorageError) {
					refused[Place{topic.Topic, row.Partition}] = fmt.Errorf("%w: %w", ErrTryAgain, err)
				} else if err != nil {
					refused[Place{topic.Topic, row.Partition}] = err
				}
			}
		}
	}
	return refused
}

// addTo adds a separate topic entry for each partition, which brokers accept.
func addTo(request *kmsg.AlterReplicaLogDirsRequest, path string, p Place) {
	topic := kmsg.NewAlterReplicaLogDirsRequestDirTopic()
	topic.Topic, topic.Partitions = p.Topic, []int32{p.Index}
	for i := range request.Dirs {
		if request.Dirs[i].Dir == path {
			request.Dirs[i].Topics = append(request.Dirs[i].Topics, topic)
			return
		}
	}
	dir := kmsg.NewAlterReplicaLogDirsRequestDir()
	dir.Dir, dir.Topics = path, []kmsg.AlterReplicaLogDirsRequestDirTopic{topic}
	request.Dirs = append(request.Dirs, dir)
}
