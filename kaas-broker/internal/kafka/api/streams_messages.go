package api

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// convert keeps nil and empty apart: in a heartbeat, null means unchanged and empty means none.
func convert[From, To any](from []From, each func(From) To) []To {
	if from == nil {
		return nil
	}
	return convertNonNull(from, each)
}

func convertNonNull[From, To any](from []From, each func(From) To) []To {
	to := make([]To, len(from))
	for i := range from {
		to[i] = each(from[i])
	}
	return to
}

func subtopologyOf(s kmsg.StreamsGroupHeartbeatRequestTopologySubtopology) streams.Subtopology {
	return streams.Subtopology{
		ID: s.SubtopologyID, SourceTopics: s.SourceTopics, SourcePatterns: s.SourceTopicRegex, RepartitionSinks: s.RepartitionSinkTopics,
		RepartitionSources: convert(s.RepartitionSourceTopics, internalTopicOf), Changelogs: convert(s.StateChangelogTopics, internalTopicOf),
		CopartitionGroups: convert(s.CopartitionGroups, func(g kmsg.StreamsGroupHeartbeatRequestTopologySubtopologyCopartitionGroup) streams.CopartitionGroup {
			return streams.CopartitionGroup{SourceTopics: g.SourceTopics, RepartitionSources: g.RepartitionSourceTopics}
		}),
	}
}

func subtopologyRow(s streams.Subtopology) kmsg.StreamsGroupDescribeResponseGroupTopologySubtopology {
	return kmsg.StreamsGroupDescribeResponseGroupTopologySubtopology{
		SubtopologyID: s.ID, SourceTopics: s.SourceTopics, RepartitionSinkTopics: s.RepartitionSinks,
		RepartitionSourceTopics: convert(s.RepartitionSources, internalTopicRow), StateChangelogTopics: convert(s.Changelogs, internalTopicRow),
	}
}

func internalTopicOf(t kmsg.TopicInfo) streams.InternalTopic {
	configs := convert(t.Configs, func(c kmsg.TopicInfoConfig) streams.KeyValue { return streams.KeyValue{Key: c.Key, Value: c.Value} })
	return streams.InternalTopic{Name: t.Topic, Partitions: t.NumPartitions, ReplicationFactor: t.ReplicationFactor, Configs: configs}
}

func internalTopicRow(t streams.InternalTopic) kmsg.TopicInfo {
	configs := convert(t.Configs, func(c streams.KeyValue) kmsg.TopicInfoConfig { return kmsg.TopicInfoConfig{Key: c.Key, Value: c.Value} })
	return kmsg.TopicInfo{Topic: t.Name, NumPartitions: t.Partitions, ReplicationFactor: t.ReplicationFactor, Configs: configs}
}

func tasksOf(t kmsg.TaskIDs) streams.Tasks {
	return streams.Tasks{Subtopology: t.SubtopologyID, Partitions: t.Partitions}
}

func assignmentRow(a streams.Assignment) kmsg.StreamsAssignment {
	row := func(t streams.Tasks) kmsg.TaskIDs {
		return kmsg.TaskIDs{SubtopologyID: t.Subtopology, Partitions: t.Partitions}
	}
	return kmsg.StreamsAssignment{ActiveTasks: convertNonNull(a.Active, row), StandbyTasks: convertNonNull(a.Standby, row), WarmupTasks: []kmsg.TaskIDs{}}
}

func taskOffsetOf(o kmsg.TaskOffset) streams.TaskOffset {
	return streams.TaskOffset{Task: streams.Task{Subtopology: o.SubtopologyID, Partition: o.Partition}, Offset: o.Offset}
}

func taskOffsetRow(o streams.TaskOffset) kmsg.TaskOffset {
	return kmsg.TaskOffset{SubtopologyID: o.Subtopology, Partition: o.Partition, Offset: o.Offset}
}
