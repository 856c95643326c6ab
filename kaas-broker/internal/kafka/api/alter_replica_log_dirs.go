package api

// AlterReplicaLogDirs, key 34, v0-v2 (KIP-113).
//
// Moves partitions to another volume. The active controller stores the target, and the leader
// copies the partition while it serves it; DescribeLogDirs shows the progress. Only the leader
// accepts the request. Naming the partition's current directory cancels an unfinished move.
//
// Deviations:
//   - Topics with names of any length can be moved (Kafka refuses more than about 210 characters).
//   - A volume that takes no new partitions is refused with INVALID_REQUEST.
//   - A directory may also be named as it is configured (Kafka takes only its absolute path).

import (
	"cmp"
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// Targets decides on which volumes partitions shall lie, wherever the controller is.
type Targets interface {
	// SetTargets has one error for each target. See metastore.Store.
	SetTargets(ctx context.Context, targets []metastore.Target) []error
}

// relocation is one partition of a request.
type relocation struct {
	partition partitionName
	dir       string
	volume    string // that the directory is
	code      int16  // why it is refused
}

func (h *Handlers) alterReplicaLogDirs(ctx context.Context, r *protocol.Request, request *kmsg.AlterReplicaLogDirsRequest) (kmsg.Response, error) {
	all := relocations(request)
	allowed := h.mayCluster(r.Conn, auth.Alter)
	h.Volumes.AwaitOpening(ctx)
	snapshot := h.Catalog.Snapshot()
	for _, one := range all {
		err := error(kerr.ClusterAuthorizationFailed)
		if allowed {
			one.volume, err = h.checkRelocation(snapshot, one)
		}
		one.code = codeOf(err)
	}
	h.relocate(ctx, all)
	return relocated(request, all), ctx.Err()
}

// relocated is the answer.
func relocated(request *kmsg.AlterReplicaLogDirsRequest, all []*relocation) *kmsg.AlterReplicaLogDirsResponse {
	response := responseTo[*kmsg.AlterReplicaLogDirsResponse](request)
	for _, one := range all {
		if last := len(response.Topics) - 1; last < 0 || response.Topics[last].Topic != one.partition.topic {
			topic := kmsg.NewAlterReplicaLogDirsResponseTopic()
			topic.Topic = one.partition.topic
			response.Topics = append(response.Topics, topic)
		}
		topic := &response.Topics[len(response.Topics)-1]
		row := kmsg.NewAlterReplicaLogDirsResponseTopicPartition()
		row.Partition, row.ErrorCode = one.partition.index, one.code
		topic.Partitions = append(topic.Partitions, row)
	}
	return response
}

// relocations lists the partitions of a request, each once: the last directory that it names for
// one counts. Those of a topic stand together.
func relocations(request *kmsg.AlterReplicaLogDirsRequest) []*relocation {
	var all []*relocation
	known := map[partitionName]*relocation{}
	for _, dir := range request.Dirs {
		for _, topic := range dir.Topics {
			for _, index := range topic.Partitions {
				name := partitionName{topic.Topic, index}
				if known[name] == nil {
					known[name] = &relocation{partition: name}
					all = append(all, known[name])
				}
				known[name].dir = dir.Dir
			}
		}
	}
	slices.SortStableFunc(all, func(a, b *relocation) int { return cmp.Compare(a.partition.topic, b.partition.topic) })
	return all
}

// checkRelocation finds the volume that a partition shall lie on. The directory is judged first, as
// in Kafka.
func (h *Handlers) checkRelocation(snapshot *catalog.Snapshot, one *relocation) (volume string, err error) {
	members := h.Volumes.Members()
	i := slices.IndexFunc(members, func(member config.Volume) bool {
		return one.dir == h.pathOf(member) || one.dir != "" && one.dir == member.Path
	})
	if i < 0 {
		return "", kerr.LogDirNotFound
	}
	if _, err := h.Volumes.Volume(members[i].Name); err != nil {
		return "", err
	}
	topic, err := FindPartition(snapshot, one.partition.topic, one.partition.index)
	if err != nil {
		return "", err
	}
	if p, err := h.partition(topic, one.partition.index); err != nil || !leads(p) {
		return "", kerr.ReplicaNotAvailable
	}
	return members[i].Name, nil
}

// relocate tells the controller of everything that nothing speaks against, as one change.
func (h *Handlers) relocate(ctx context.Context, all []*relocation) {
	var targets []metastore.Target
	var planned []*relocation
	for _, one := range all {
		if one.code == 0 {
			targets = append(targets, metastore.Target{Topic: one.partition.topic, Partition: one.partition.index, Volume: one.volume})
			planned = append(planned, one)
		}
	}
	if len(targets) == 0 {
		return
	}
	ctx, end := context.WithTimeout(ctx, alterTimeout)
	defer end()
	for i, err := range h.Targets.SetTargets(ctx, targets) {
		planned[i].code, _ = h.refusalOf(ctx, "topic "+targets[i].Topic, timely(ctx, err))
	}
}
