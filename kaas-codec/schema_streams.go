package codec

// Requests of streams groups (KIP-1071).

var streamsGroupHeartbeatSchema = []field{
	{name: "GroupId", kind: text},
	{name: "MemberId", kind: text},
	{name: "MemberEpoch", kind: int32Field},
	{name: "EndpointInformationEpoch", kind: int32Field},
	{name: "InstanceId", kind: text, null: true},
	{name: "RackId", kind: text, null: true},
	{name: "RebalanceTimeoutMs", kind: int32Field},
	{name: "Topology", kind: object, of: []field{
		{name: "Epoch", kind: int32Field},
		{name: "Subtopologies", kind: list, of: subtopologyFields},
	}},
	{name: "ActiveTasks", kind: list, null: true, of: taskFields},
	{name: "StandbyTasks", kind: list, null: true, of: taskFields},
	{name: "WarmupTasks", kind: list, null: true, of: taskFields},
	{name: "ProcessId", kind: text, null: true},
	{name: "UserEndpoint", kind: object, of: []field{
		{name: "Host", kind: text},
		{name: "Port", kind: int16Field},
	}},
	{name: "ClientTags", kind: list, null: true, of: keyValueFields},
	{name: "TaskOffsets", kind: list, null: true, of: taskOffsetFields},
	{name: "TaskEndOffsets", kind: list, null: true, of: taskOffsetFields},
	{name: "ShutdownApplication", kind: int8Field},
}

var subtopologyFields = []field{
	{name: "SubtopologyId", kind: text},
	{name: "SourceTopics", kind: values, of: []field{{kind: text}}},
	{name: "SourceTopicRegex", kind: values, of: []field{{kind: text}}},
	{name: "StateChangelogTopics", kind: list, of: internalTopicFields},
	{name: "RepartitionSinkTopics", kind: values, of: []field{{kind: text}}},
	{name: "RepartitionSourceTopics", kind: list, of: internalTopicFields},
	{name: "CopartitionGroups", kind: list, of: []field{
		{name: "SourceTopics", kind: values, of: []field{{kind: int16Field}}},
		{name: "SourceTopicRegex", kind: values, of: []field{{kind: int16Field}}},
		{name: "RepartitionSourceTopics", kind: values, of: []field{{kind: int16Field}}},
	}},
}

var internalTopicFields = []field{
	{name: "Name", kind: text},
	{name: "Partitions", kind: int32Field},
	{name: "ReplicationFactor", kind: int16Field},
	{name: "TopicConfigs", kind: list, of: keyValueFields},
}

var keyValueFields = []field{
	{name: "Key", kind: text},
	{name: "Value", kind: text},
}

var taskFields = []field{
	{name: "SubtopologyId", kind: text},
	{name: "Partitions", kind: values, of: []field{{kind: int32Field}}},
}

var taskOffsetFields = []field{
	{name: "SubtopologyId", kind: text},
	{name: "Partition", kind: int32Field},
	{name: "Offset", kind: int64Field},
}

var streamsGroupDescribeSchema = []field{
	{name: "GroupIds", kind: values, of: []field{{kind: text}}},
	{name: "IncludeAuthorizedOperations", kind: int8Field},
	{name: "IncludeTopologyDescription", kind: int8Field, since: 1},
}
