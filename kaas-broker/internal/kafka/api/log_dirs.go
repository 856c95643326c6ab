package api

import (
	"context"
	"path/filepath"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// Volumes are where topics lie (Kafka's log directories). See volumes.Pool.
type Volumes interface {
	// Members are the volumes as this broker is configured. Do not change the slice.
	Members() []config.Volume
	// Volume returns an open volume without waiting for it. Errors: volumes.ErrUnknown,
	// volumes.ErrOffline.
	Volume(name string) (*storage.Volume, error)
	// AwaitOpening waits briefly for the volumes that a broker opens after its start.
	AwaitOpening(context.Context)
}

// Moves are the partitions that this broker moves to other volumes. See ownership.Manager.
type Moves interface {
	Moves() []ownership.Move
}

// memoryDir is the log directory that clients see when topics are in no directory.
const memoryDir = "memory"

// pathOf is a volume as clients name it: by its absolute path, as in Kafka.
func (h *Handlers) pathOf(v config.Volume) string {
	switch {
	case v.Path == "":
		return memoryDir
	case filepath.IsAbs(v.Path):
		return filepath.Clean(v.Path)
	default:
		return filepath.Join(h.workDir, v.Path)
	}
}

// logDirs are the directories of an answer.
type logDirs struct {
	rows []kmsg.DescribeLogDirsResponseDir
	open map[string]*kmsg.DescribeLogDirsResponseDir // those that can be used, by the volume's name
}

func (h *Handlers) logDirs() *logDirs {
	members := h.Volumes.Members()
	dirs := &logDirs{rows: make([]kmsg.DescribeLogDirsResponseDir, len(members)), open: make(map[string]*kmsg.DescribeLogDirsResponseDir, len(members))}
	for i, member := range members {
		row := &dirs.rows[i]
		row.Default()
		row.Dir = h.pathOf(member)
		volume, err := h.Volumes.Volume(member.Name)
		if err != nil {
			row.ErrorCode = codeOf(err)
			continue
		}
		usage := volume.Usage()
		row.TotalBytes, row.UsableBytes = usage.Total, usage.Free
		row.IsCordoned = member.Cordoned
		dirs.open[member.Name] = row
	}
	return dirs
}

// reportedPartition is a partition that this broker reports in DescribeLogDirs.
type reportedPartition struct {
	topic *catalog.Topic
	index int32
	size  int64 // bytes; unknownSize until they are measured
	// copied is how much of them the volume has that the partition shall move to, and lag how many
	// offsets it lacks.
	copied, lag int64
}

const (
	unknownSize int64 = -1
	unknownLag  int64 = -1 // Kafka's DescribeLogDirsResponse.INVALID_OFFSET_LAG
)

// copied is how far the copies are that this broker makes.
func (h *Handlers) copied() map[assignment.Key]ownership.Move {
	if h.Moves == nil {
		return nil
	}
	moves := h.Moves.Moves()
	all := make(map[assignment.Key]ownership.Move, len(moves))
	for _, m := range moves {
		all[assignment.Key{Topic: m.Topic, Partition: m.Partition}] = m
	}
	return all
}

// reportPartition describes a partition, or returns nil if another broker reports it.
func (h *Handlers) reportPartition(topic *catalog.Topic, index int32, copied map[assignment.Key]ownership.Move) *reportedPartition {
	if !topic.HasPartition(index) {
		return nil
	}
	if p, err := h.partition(topic, index); err == nil && leads(p) {
		reported := &reportedPartition{topic: topic, index: index, size: p.Size()}
		reported.copied = reported.size // it has arrived, and the controller does not know yet
		if move, moves := copied[assignment.Key{Topic: topic.ID, Partition: index}]; moves {
			reported.copied, reported.lag = move.Copied, lagOf(move, p.Offsets().HighWatermark-p.Tiers().LocalStart)
		}
		return reported
	}
	if h.Cluster.Controller() == h.Broker.NodeID && h.Cluster.Leader(topic, index).Leader == NoBroker {
		return &reportedPartition{topic: topic, index: index, size: unknownSize, lag: unknownLag}
	}
	return nil
}

// lagOf is how many of a partition's offsets a copy lacks, as if all records had the same size.
func lagOf(m ownership.Move, offsets int64) int64 {
	if m.Total <= 0 {
		return offsets
	}
	return int64(float64(offsets) * (1 - float64(m.Copied)/float64(m.Total)))
}

// add writes a partition into the directory where it lies, and into that where it shall lie.
func (d *logDirs) add(reported *reportedPartition) {
	location := reported.topic.Location(reported.index).Volume
	row := kmsg.NewDescribeLogDirsResponseDirTopicPartition()
	row.Partition, row.Size = reported.index, reported.size
	d.addTo(location, reported.topic.Name, row)
	if target := reported.topic.Targets[reported.index]; target != "" && target != location {
		row.Size, row.OffsetLag, row.IsFuture = reported.copied, reported.lag, true
		d.addTo(target, reported.topic.Name, row)
	}
}

func (d *logDirs) addTo(volume, topic string, row kmsg.DescribeLogDirsResponseDirTopicPartition) {
	dir, open := d.open[volume]
	if !open {
		return
	}
	if last := len(dir.Topics) - 1; last < 0 || dir.Topics[last].Topic != topic {
		topicResult := kmsg.NewDescribeLogDirsResponseDirTopic()
		topicResult.Topic = topic
		dir.Topics = append(dir.Topics, topicResult)
	}
	topicResult := &dir.Topics[len(dir.Topics)-1]
	topicResult.Partitions = append(topicResult.Partitions, row)
}
