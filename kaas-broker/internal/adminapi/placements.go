package adminapi

// Placement says which volumes have the partitions of a topic. Unlike DescribeLogDirs, it does not
// depend on leaders or mounts.
type Placement struct {
	Topic   string   `json:"topic"`
	Volumes []string `json:"volumes"`           // by partition
	Deleted bool     `json:"deleted,omitempty"` // the topic is soft-deleted
}
