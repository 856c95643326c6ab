package adminapi

import "github.com/google/uuid"

// Unknown is the value of a number that has not been measured.
const Unknown = -1

// WarningNoGroups is one of MirrorStatus.Warnings. A source hides groups without reporting an
// error.
const WarningNoGroups = "the source lists no group, so no offsets are copied: if it has groups, give the mirror's user Describe on them"

// MirrorStatus describes a mirror. Its names and notes may come from the source: escape them for
// output.
type MirrorStatus struct {
	Name             string `json:"name"`
	SourceClusterID  string `json:"sourceClusterId"`
	BootstrapServers string `json:"bootstrapServers"`

	TopicPattern        string `json:"topicPattern"`
	ExcludeTopicPattern string `json:"excludeTopicPattern"`
	GroupPattern        string `json:"groupPattern"`
	MaxBytesPerSecond   int64  `json:"maxBytesPerSecond"`
	FollowACLs          bool   `json:"followAcls"`

	// State sums up the topics. It is StatePromoted only after a promotion of AllTopics.
	State MirrorState `json:"state"`
	// SourceError is why the source cannot be read now, and what to do.
	SourceError string `json:"sourceError,omitempty"`
	// SourceErrorSeconds is how long there has been a SourceError.
	SourceErrorSeconds float64 `json:"sourceErrorSeconds,omitzero"`
	// EpochWarning is the one of Warnings that says that leader epochs are running out.
	EpochWarning string `json:"-"`
	// Warnings concern the whole mirror, and say what to do.
	Warnings []string `json:"warnings,omitempty"`
	// Synced is set once this controller has listed the source's topics and groups under the current
	// options. That does not happen while the mirror is paused or has a SourceError.
	Synced bool `json:"synced"`
	// Progress covers the topics that are not promoted.
	Progress

	// Topics and Groups are sorted by name.
	Topics []MirrorTopic `json:"topics"`
	Groups []MirrorGroup `json:"groups"`
	// OffsetsAgeSeconds is the age of the last group offsets that were imported in full, or Unknown.
	OffsetsAgeSeconds float64 `json:"offsetsAgeSeconds"`
	// OffsetsOverdueSeconds is how long this controller has gone without its first import, for
	// metrics.
	OffsetsOverdueSeconds float64 `json:"-"`
	// OffsetsNote says what the import of offsets waits for, or did not wait for, or why it fails.
	OffsetsNote string `json:"offsetsNote,omitempty"`

	// Clones are the topics that rehearsals have made, sorted by name.
	Clones []RehearsalClone `json:"clones,omitempty"`

	// ACLsAgeSeconds is how long ago this controller has last applied the source's ACLs and quotas, or
	// Unknown.
	ACLsAgeSeconds float64 `json:"aclsAgeSeconds"`
	// ACLsErrorSeconds is how long that has been failing. One of Warnings says why.
	ACLsErrorSeconds float64 `json:"aclsErrorSeconds,omitzero"`
}

// MirrorState is the state of a topic or of a mirror.
type MirrorState string

// The states of topics and mirrors.
const (
	StateCopying   MirrorState = "copying"   // catching up
	StateMirroring MirrorState = "mirroring" // within seconds of the source
	StatePaused    MirrorState = "paused"
	StateStalled   MirrorState = "stalled"   // retrying an error, such as an unreachable source or a full volume
	StateBlocked   MirrorState = "blocked"   // the topic, or its new partitions, cannot be created here
	StateFailed    MirrorState = "failed"    // a partition has stopped, and needs an operator
	StatePromoting MirrorState = "promoting" // the note says what the promotion waits for
	StatePromoted  MirrorState = "promoted"  // accepts writes
)

// MirrorStates lists all states.
func MirrorStates() []MirrorState {
	return []MirrorState{StateCopying, StateMirroring, StatePaused, StateStalled, StateBlocked, StateFailed, StatePromoting, StatePromoted}
}

// Progress says how far a copy is. Records are counted as offsets. Each number may be Unknown.
type Progress struct {
	// CopiedRecords are stored here, and LagRecords are still to be copied.
	CopiedRecords int64 `json:"copiedRecords"`
	LagRecords    int64 `json:"lagRecords"`
	// LagOutdated means that LagRecords is only the last known value: the source may have more.
	LagOutdated bool `json:"lagOutdated,omitzero"`
	// LagSeconds is the age of the newest high watermark of the source that is durable here.
	LagSeconds float64 `json:"lagSeconds"`
	// RecordsPerSecond is the recent rate of the copy.
	RecordsPerSecond float64 `json:"recordsPerSecond"`
	// SecondsLeft estimates when the copy catches up. It is Unknown while the lag does not shrink.
	SecondsLeft float64 `json:"secondsLeft"`
}

// UnknownProgress has no measured number.
func UnknownProgress() Progress {
	return Progress{CopiedRecords: Unknown, LagRecords: Unknown, LagSeconds: Unknown, RecordsPerSecond: Unknown, SecondsLeft: Unknown}
}

// Lag is LagRecords, or Unknown if that is outdated.
func (p Progress) Lag() int64 {
	if p.LagOutdated {
		return Unknown
	}
	return p.LagRecords
}

// MirrorTopic is a topic that a mirror copies, has promoted, or cannot create.
type MirrorTopic struct {
	Name string `json:"name"`
	// ID is that of the topic of this name here, if there is one.
	ID         uuid.UUID   `json:"id,omitzero"`
	State      MirrorState `json:"state"`
	Partitions int         `json:"partitions"`
	// MissingPartitions counts the partitions that the source has beyond those of the copy.
	MissingPartitions int `json:"missingPartitions,omitzero"`
	Progress
	// LagUnknownSeconds is for how long LagSeconds has been unknown, as for a topic that cannot be
	// created here. The lag is at least that.
	LagUnknownSeconds float64 `json:"lagUnknownSeconds,omitzero"`
	// Note says what is wrong or what the topic waits for, and what to do.
	Note string `json:"note,omitempty"`
	// NoSourceID means that the source reports no topic id, so a recreated topic may go unnoticed.
	NoSourceID bool `json:"noSourceId,omitzero"`
	// Forced means that this controller has promoted the topic without comparing it.
	Forced bool `json:"forced,omitzero"`
	// CleanupPaused means that a promoted topic applies no retention or compaction yet.
	CleanupPaused bool `json:"cleanupPaused,omitzero"`
	// Excluded means that the promotion of AllTopics leaves the topic out.
	Excluded bool `json:"excluded,omitzero"`
	// Groups counts the source's groups with offsets in this topic.
	Groups int `json:"groups"`
	PromotedGroups
	// SkippedSettings are set on the source's topic, and are not copied.
	SkippedSettings []string `json:"skippedSettings,omitempty"`
	// RecordsLeftBehind are on the source, beyond the offsets at which the topic was promoted. It is
	// Unknown if none have been found and the source cannot be read.
	RecordsLeftBehind int64 `json:"recordsLeftBehind"`
	// RecordsMissed were deleted on the source before they were copied.
	RecordsMissed int64 `json:"recordsMissed,omitzero"`
	// MissedRecently is set for an hour after RecordsMissed has grown.
	MissedRecently bool `json:"missedRecently,omitzero"`
}

// NotCopied reports whether the mirror has no copy of the topic at all.
func (t *MirrorTopic) NotCopied() bool { return t.State == StateBlocked && t.MissingPartitions == 0 }

// PromotedGroups names the groups of a topic that need attention after a planned promotion. Only
// the controller that has promoted the topic knows them.
type PromotedGroups struct {
	// GroupsAhead have committed here beyond their offsets on the source.
	GroupsAhead []string `json:"groupsAhead,omitempty"`
	// GroupsOnSource still had members on the source.
	GroupsOnSource []string `json:"groupsOnSource,omitempty"`
	// GroupsExcluded were not compared with the source.
	GroupsExcluded []string `json:"groupsExcluded,omitempty"`
}

// MirrorGroup is a group of the source that has offsets in mirrored topics.
type MirrorGroup struct {
	Name  string     `json:"name"`
	State GroupState `json:"state"`
	// Share marks a share group, whose start offsets are copied.
	Share bool `json:"share,omitzero"`
	// Partitions counts those offsets.
	Partitions int `json:"partitions"`
	// Blocked means that the source's offsets do not arrive until an operator acts, for example
	// because of a local commit.
	Blocked bool `json:"blocked,omitzero"`
	// Note says why the group is not current, and what to do.
	Note string `json:"note,omitempty"`
}

// GroupState says whether a group can move.
type GroupState string

// The states of groups.
const (
	GroupCurrent GroupState = "current" // stopped on the source, and has the same offsets here
	GroupBehind  GroupState = "behind"  // still runs on the source, or waits for an import
	GroupLocal   GroupState = "local"   // has members or its own commits here
)
