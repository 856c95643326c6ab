package model

// View is everything that clients can list or read, and what the volumes hold.
type View struct {
	Topics map[string]*TopicView
	// Deleted has the names of the soft-deleted topics, by id.
	Deleted map[string]string
	// Visible has the topics that each of the Users can list.
	Visible      map[string][]string
	Groups       map[string]*GroupView
	Transactions map[string]bool // the open ones
	Snapshots    map[string]bool
	Backups      map[string]bool // those in the repository
	Mirrors      []string
	ACLs         map[ACL]bool
	Users        []string
	// Settings is as in Cluster.
	Settings map[string]map[string]string
	// Problems has a message for each kind of problem or warning.
	Problems map[string]string
	// Stored has the ids of topics and the names of snapshots that have files, each with a path.
	Stored map[string]string
}

// TopicView is a live topic.
type TopicView struct {
	ID         string
	Config     map[string]string
	Partitions []*PartitionView
	Response   Response // of Metadata and DescribeConfigs
}

// PartitionView has the records at both isolation levels.
type PartitionView struct {
	Leader, Replicas               int
	Volume                         string
	Start, LocalStart, Stable, End int64
	Uncommitted, Committed         []Record
	Positions                      map[string]int64    // by group
	Fetched                        map[int64]Response  // by offset
	Offsets                        map[string]Response // by group
}

// GroupView is a group in the list.
type GroupView struct {
	Share, HasMembers bool
	Type              string
	Streams           StreamsView
}
