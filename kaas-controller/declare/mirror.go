package declare

// DeclaredMirror is an object outside of the cluster that declares a mirror.
type DeclaredMirror struct {
	// Name is that of the object and of the mirror.
	Name string
	// Source are Kafka client properties in the syntax of a properties file, with bootstrap.servers.
	// Paths and config providers are refused. nil keeps those of an existing mirror.
	Source []byte
	// Topics, ExcludeTopics and Groups are regular expressions that match whole names. Empty means
	// the default: all groups, and all topics that do not begin with two underscores.
	Topics, ExcludeTopics, Groups string
	// MaxBytesPerSecond limits the fetches of each broker. 0 means no limit.
	MaxBytesPerSecond int64
	Paused            bool
	// FollowACLs keeps the ACLs and quotas of the source up to date here.
	FollowACLs bool
	// Promote lists the topics to promote, or is "*" alone for all. Removing a topic cancels its
	// planned promotion.
	Promote []string
	// Force promotes them without asking the source.
	Force bool
	// PromoteExcludeTopics and PromoteExcludeGroups are regular expressions for the topics that "*"
	// leaves out, and for the groups that the promotion does not wait for.
	PromoteExcludeTopics, PromoteExcludeGroups string
}

// MirrorStatus describes a mirror.
type MirrorStatus struct {
	SourceClusterID string
	// State is copying, mirroring, paused, failed, promoting or promoted.
	State string
	// SourceError is why the source cannot be read now.
	SourceError string
	Warnings    []string
	// Topics are sorted by name.
	Topics []MirrorTopicStatus
}

// MirrorTopicStatus describes a topic of a mirror.
type MirrorTopicStatus struct {
	Name string
	// State is one of the states of a mirror, or blocked.
	State string
	// LagRecords is -1 if it is unknown.
	LagRecords int64
	// Note says what is wrong or what the topic waits for, and what to do.
	Note string
}
