package api

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// setTargets handles AlterReplicaLogDirs as a broker sends it to the controller: it is validated
// already, and its directories are volume names.
func (h *Handlers) setTargets(ctx context.Context, _ *protocol.Request, request *kmsg.AlterReplicaLogDirsRequest) (kmsg.Response, error) {
	all := relocations(request)
	for _, one := range all {
		one.volume = one.dir
	}
	h.relocate(ctx, all)
	return relocated(request, all), ctx.Err()
}

// TargetsRequest builds the internal request that sets targets on the controller.
func TargetsRequest(targets []metastore.Target) *kmsg.AlterReplicaLogDirsRequest {
	request := kmsg.NewPtrAlterReplicaLogDirsRequest()
	request.Version = request.MaxVersion()
	for _, t := range targets {
		topic := kmsg.NewAlterReplicaLogDirsRequestDirTopic()
		topic.Topic, topic.Partitions = t.Topic, []int32{t.Partition}
		if last := len(request.Dirs) - 1; last < 0 || request.Dirs[last].Dir != t.Volume {
			dir := kmsg.NewAlterReplicaLogDirsRequestDir()
			dir.Dir = t.Volume
			request.Dirs = append(request.Dirs, dir)
		}
		dir := &request.Dirs[len(request.Dirs)-1]
		dir.Topics = append(dir.Topics, topic)
	}
	return request
}
