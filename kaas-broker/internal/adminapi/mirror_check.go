package adminapi

import (
	"strings"
)

// Finding is something that will not arrive from the source, or that will behave differently here.
// Its texts may come from the source: escape them for output.
type Finding struct {
	Kind     FindingKind `json:"kind"`
	Severity Severity    `json:"severity"`
	Message  string      `json:"message"`
	// Names are the topics, groups or users that it concerns.
	Names []string `json:"names,omitempty"`
	// Advice says what to do.
	Advice string `json:"advice"`
}

// Severity says whether a finding stands against a cutover.
type Severity string

// The severities.
const (
	SeverityError   Severity = "error"   // selected records or offsets are not being copied
	SeverityWarning Severity = "warning" // a difference that may be intended
)

// FindingKind identifies a finding for programs.
type FindingKind string

// The kinds of findings.
const (
	NotChecked        FindingKind = "NotChecked"
	SourceNotRead     FindingKind = "SourceNotRead"
	MirrorWarning     FindingKind = "MirrorWarning"
	TopicsStopped     FindingKind = "TopicsStopped"
	TopicsPending     FindingKind = "TopicsPending"
	TopicsNotSelected FindingKind = "TopicsNotSelected"
	TopicsOfBrokers   FindingKind = "TopicsOfBrokers"
	NoTopicIDs        FindingKind = "NoTopicIds"
	RecordsMissed     FindingKind = "RecordsMissed"
	RecordsLeftBehind FindingKind = "RecordsLeftBehind"
	LeaderEpochs      FindingKind = "LeaderEpochs"
	SettingNotCopied  FindingKind = "SettingNotCopied"
	DefaultDiffers    FindingKind = "DefaultDiffers"
	BrokerSetting     FindingKind = "BrokerSetting"
	GroupsBlocked     FindingKind = "GroupsBlocked"
	GroupsLocal       FindingKind = "GroupsLocal"
	GroupsActive      FindingKind = "GroupsActive"
	GroupsNotSelected FindingKind = "GroupsNotSelected"
	GroupSetting      FindingKind = "GroupSetting"
	ShareGroups       FindingKind = "ShareGroups"
	StreamsGroups     FindingKind = "StreamsGroups"
	Authorization     FindingKind = "Authorization"
	ACLsMissing       FindingKind = "AclsMissing"
	QuotasMissing     FindingKind = "QuotasMissing"
	UsersMissing      FindingKind = "UsersMissing"
	ACLsOnlyHere      FindingKind = "AclsOnlyHere"
	QuotasOnlyHere    FindingKind = "QuotasOnlyHere"
	UsersOnlyHere     FindingKind = "UsersOnlyHere"
)

// WarningFindings returns the warnings of a status, except its EpochWarning, as findings.
func WarningFindings(s *MirrorStatus) (all []Finding) {
	for _, warning := range s.Warnings {
		if message, advice, _ := strings.Cut(warning, ": "); warning != s.EpochWarning {
			all = append(all, Finding{Kind: MirrorWarning, Severity: SeverityWarning, Message: message, Advice: advice})
		}
	}
	return all
}

// LocalRecords is a range of a partition here that the source is not known to have.
type LocalRecords struct {
	Partition int32 `json:"partition"`
	// From is the first offset, and To the one after the last.
	From int64 `json:"from"`
	To   int64 `json:"to"`
	// Error says why the partition could not be compared. The offsets are then Unknown.
	Error string `json:"error,omitempty"`
}
