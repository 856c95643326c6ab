package adminapi

// PlacementsKey is a broker setting that is described only to a client that asks for nothing else,
// with DescribeConfigs v4 or later. Its value is a JSON array of Placement on the active controller,
// and null on other brokers. Unlike DescribeLogDirs, it does not depend on leaders or mounts.
const PlacementsKey = "kaas.partition.volumes"

// Placement says which volumes have the partitions of a topic.
type Placement struct {
	Topic   string   `json:"topic"`
	Volumes []string `json:"volumes"`           // by partition
	Deleted bool     `json:"deleted,omitempty"` // the topic is soft-deleted
}
