package policy

import "slices"

// Mirror defines what is copied from another cluster. The state of each topic is in the assignment.
type Mirror struct {
	// Source is the text of the client properties for the source. They include credentials, which
	// must never reach a response or a log.
	Source string `json:"source"`
	// ClusterID is the id that the source had when the mirror was created.
	ClusterID string `json:"clusterId"`
	// Topics and ExcludeTopics are regular expressions that select new topics.
	Topics        string `json:"topics,omitempty"`
	ExcludeTopics string `json:"excludeTopics,omitempty"`
	// Groups is a regular expression that selects the groups whose offsets are copied.
	Groups string `json:"groups,omitempty"`
	// MaxBytesPerSecond limits the fetches of each broker; 0 means no limit.
	MaxBytesPerSecond int64 `json:"maxBytesPerSecond,omitzero"`
	// Paused stops all copying.
	Paused bool `json:"paused,omitzero"`
	// Access is about the source's ACLs and quotas. Earlier releases drop it, and keep the ACLs and
	// quotas as they are.
	Access MirrorAccess `json:"access,omitzero"`
	// Promoted are the names of promoted topics, which the mirror does not create again.
	Promoted []string `json:"promoted,omitempty"`
	// Final is set by the promotion of all topics. The mirror then creates no more topics.
	Final bool `json:"final,omitzero"`
	// Promotions are the planned promotions under way. Each lists topics that are promoted together,
	// or is "*" alone for all topics.
	Promotions [][]string `json:"promotions,omitempty"`
	// Excluded is what promotions leave out. Earlier releases ignore it.
	Excluded MirrorExclusion `json:"excluded,omitzero"`
	// ProducerIDsUsed means that this cluster had given out producer ids before the mirror existed.
	ProducerIDsUsed bool `json:"producerIdsUsed,omitzero"`
	// Declared is zero unless an object outside of the cluster declares the mirror.
	Declared MirrorDeclaration `json:"declared,omitzero"`
}

// MirrorAccess says whether a mirror follows the ACLs and quotas of its source, and which ones.
type MirrorAccess struct {
	Follow bool `json:"follow,omitzero"`
	// ACLs and Limits are the sorted digests of the ACLs and quota limits that the mirror has last
	// taken from the source, and so may remove. They are digests because each change of the policy
	// sends all mirrors to the brokers. The lists are replaced, never modified.
	ACLs   []string `json:"acls,omitempty"`
	Limits []string `json:"limits,omitempty"`
}

// FollowsAccess reports whether the source's ACLs and quotas apply here. The promotion of all topics
// ends that, because this cluster has then taken over.
func (m Mirror) FollowsAccess() bool { return m.Access.Follow && !m.Final }

// MirrorExclusion has regular expressions that match whole names.
type MirrorExclusion struct {
	// Topics are no part of the promotion of all topics.
	Topics string `json:"topics,omitempty"`
	// Groups do not hold up the planned promotions under way.
	Groups string `json:"groups,omitempty"`
}

// MirrorDeclaration is what has been applied of the object that declares a mirror.
type MirrorDeclaration struct {
	// Digest identifies its options.
	Digest string `json:"digest"`
	// Promote, Force and Excluded are its promotion.
	Promote  []string        `json:"promote,omitempty"`
	Force    bool            `json:"force,omitzero"`
	Excluded MirrorExclusion `json:"excluded,omitzero"`
}

// cloneMirrors makes a deep copy. The result is never nil.
func cloneMirrors(mirrors map[string]Mirror) map[string]Mirror {
	clone := make(map[string]Mirror, len(mirrors))
	for name, m := range mirrors {
		m.Promoted = slices.Clone(m.Promoted)
		m.Promotions = slices.Clone(m.Promotions)
		m.Declared.Promote = slices.Clone(m.Declared.Promote)
		for i, topics := range m.Promotions {
			m.Promotions[i] = slices.Clone(topics)
		}
		clone[name] = m
	}
	return clone
}
