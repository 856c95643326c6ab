package adminapi

import (
	"regexp"

	"github.com/google/uuid"
)

// MirrorChange sets keys of one mirror. It is refused with RESOURCE_NOT_FOUND for an unknown mirror,
// DUPLICATE_RESOURCE for a name in use, and INVALID_CONFIG for a change that cannot be made.
type MirrorChange struct {
	Name   string            `json:"name"`
	Keys   map[string]string `json:"keys"`
	DryRun bool              `json:"dryRun,omitzero"`
}

// The options of a mirror. A request may set several, and the others keep their values.
const (
	// KeySource is the text of Kafka client properties, with bootstrap.servers, and with PEM in
	// place of paths. It is write-only, and replaces all earlier properties.
	KeySource = "source"
	// KeyTopics, KeyExcludeTopics and KeyGroups are regular expressions that match whole names, so
	// the empty one matches nothing. The topic patterns only select new topics.
	KeyTopics        = "topics"
	KeyExcludeTopics = "exclude.topics"
	KeyGroups        = "groups"
	// KeyMaxBytesPerSecond limits the fetches of each broker. 0 means no limit.
	KeyMaxBytesPerSecond = "max.bytes.per.second"
	// KeyPaused is "true" or "false".
	KeyPaused = "paused"
	// KeyFollowACLs is "true" or "false". It applies the changes of the source's ACLs and quotas here.
	KeyFollowACLs = "follow.acls"
)

// The defaults of the patterns.
const (
	DefaultTopics        = ".*"
	DefaultExcludeTopics = "__.*"
	DefaultGroups        = ".*"
)

// CompilePattern returns an expression that matches whole names.
func CompilePattern(pattern string) (*regexp.Regexp, error) {
	if _, err := regexp.Compile(pattern); err != nil { // the parentheses below would complete "a)|(b"
		return nil, err
	}
	return regexp.Compile(`^(?s:` + pattern + `)$`)
}

// The actions are write-only keys. A request has at most one. Only KeyCreate and promotions have
// options.
// A list of topics is separated by commas, or is AllTopics.
const (
	// KeyCreate is "true", and needs KeySource. The source must be reachable. Repeating it with the
	// same options succeeds. The topics are created in the background: see MirrorStatus.Synced.
	KeyCreate = "create"
	// KeyPromote starts the planned promotion of a list of topics. It goes on in the background until
	// they are StatePromoted, or it is canceled.
	KeyPromote = "promote"
	// KeyForcePromote promotes a list of topics without asking the source. Read their lag first.
	KeyForcePromote = "promote.force"
	// KeyCancelPromote ends the planned promotion of a list of topics.
	KeyCancelPromote = "promote.cancel"
	// KeyResync soft-deletes topics and copies them again. It is a list of MirrorTopic.ID, so a repeat
	// does nothing, or EmptyTopics.
	KeyResync = "resync"
	// KeyDelete is "true". It is refused while a partition follows the source.
	KeyDelete = "delete"
)

const (
	// AllTopics stands for all topics of a mirror. After they are promoted, nothing more is copied.
	AllTopics = "*"
	// EmptyTopics stands for all blocked topics without records.
	EmptyTopics = "empty"
)

// The options of a promotion are regular expressions that match whole names.
const (
	// KeyPromoteExcludeTopics goes with AllTopics. These topics stay read-only, and keep following.
	KeyPromoteExcludeTopics = "promote.exclude.topics"
	// KeyPromoteExcludeGroups selects groups that a planned promotion neither waits for nor compares.
	KeyPromoteExcludeGroups = "promote.exclude.groups"
)

// MirrorQuery asks for the status of a mirror. Without a name it asks for all, sorted by name.
type MirrorQuery struct {
	Name string `json:"name,omitempty"`
	// Topics allow a status with nothing but them, if the mirror has copied them all.
	Topics []string `json:"topics,omitempty"`
}

// MirrorCheck asks for the findings about a mirror, for which the controller reads the source.
type MirrorCheck struct {
	Name string `json:"name"`
	// Offline checks from the controller's memory alone.
	Offline bool `json:"offline,omitzero"`
}

// LocalRecordsQuery asks for the records that a resync of a topic would remove.
type LocalRecordsQuery struct {
	Name    string    `json:"name"`
	TopicID uuid.UUID `json:"topicId"` // a MirrorTopic.ID
}

// InheritedSettings are those that topics have from the defaults of a source, by topic. They cover the
// topics on which the client has DescribeConfigs.
type InheritedSettings map[string]map[string]string
