package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// ConditionPromoted is True on a KafkaMirror when all topics of spec.promote accept writes, and
// False until then. It is absent without spec.promote.
const ConditionPromoted = "Promoted"

// KafkaMirror copies topics and group offsets from another Kafka cluster, at
// the same offsets. The topics are read-only until they are promoted. Deleting
// a KafkaMirror pauses the mirror, and never promotes or deletes a topic.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:metadata:annotations="argocd.argoproj.io/sync-options=Prune=false,Delete=false"
// +kubebuilder:metadata:annotations="kustomize.toolkit.fluxcd.io/prune=disabled"
// +kubebuilder:resource:shortName=kkm,categories=kaas
// +kubebuilder:printcolumn:name="Topics",type=integer,JSONPath=`.status.topicCount`,description="Topics of the mirror"
// +kubebuilder:printcolumn:name="Promoted",type=integer,JSONPath=`.status.promotedTopicCount`,description="Topics that accept writes"
// +kubebuilder:printcolumn:name="Lag",type=integer,JSONPath=`.status.lagRecords`,description="Records that are still to be copied"
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`,description="Whether the mirror works as declared"
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`,description="State of the mirror, or why it is not ready"
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Source",type=string,priority=1,JSONPath=`.status.sourceClusterId`,description="Cluster id of the source"
type KafkaMirror struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Desired state of the mirror.
	Spec KafkaMirrorSpec `json:"spec"`
	// Observed state of the mirror. kaas writes it.
	// +kubebuilder:default={conditions: {{type: "Ready", status: "Unknown", reason: "Pending", message: "no broker has read this KafkaMirror yet; check that the chart's mirrors.secrets lists its Secret", lastTransitionTime: "1970-01-01T00:00:00Z"}}}
	Status KafkaMirrorStatus `json:"status,omitzero"`
}

// KafkaMirrorSpec holds the options of a mirror.
type KafkaMirrorSpec struct {
	// Name of a Secret whose key client.properties has Kafka client properties
	// for the source, with bootstrap.servers. Certificates must be inline PEM.
	// The chart's mirrors.secrets must list the Secret.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	SourceSecret string `json:"sourceSecret"`
	// Regular expression for the whole names of the topics to copy. The default
	// is all. A change does not stop topics that are already mirrored.
	// +kubebuilder:validation:MaxLength=4096
	Topics string `json:"topics,omitempty"`
	// Regular expression for the topics to leave out. The default is `__.*`.
	// +kubebuilder:validation:MaxLength=4096
	ExcludeTopics string `json:"excludeTopics,omitempty"`
	// Regular expression for the groups whose offsets are copied. The default is
	// all.
	// +kubebuilder:validation:MaxLength=4096
	Groups string `json:"groups,omitempty"`
	// Bytes per second that each broker may fetch. The default is no limit.
	// +kubebuilder:validation:Minimum=0
	MaxBytesPerSecond int64 `json:"maxBytesPerSecond,omitempty"`
	// Copies the source's ACLs and quotas, and removes those that it revokes,
	// until all topics are promoted. It leaves out the principals of KafkaUsers,
	// and this cluster's own administrators. One mirror of a cluster can set it.
	FollowACLs bool `json:"followAcls,omitempty"`
	// Stops the copying. The topics stay readable.
	Paused bool `json:"paused,omitempty"`
	// Makes topics writable and ends their mirroring, which is final.
	Promote *MirrorPromotion `json:"promote,omitempty"`
}

// MirrorPromotion selects the topics to promote.
type MirrorPromotion struct {
	// Names of topics, or "*" for all. Removing a name cancels a promotion that
	// still waits.
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=1000
	// +kubebuilder:validation:items:MaxLength=249
	// +kubebuilder:validation:items:Pattern=`^([a-zA-Z0-9._-]+|[*])$`
	// +kubebuilder:validation:XValidation:rule="size(self) == 1 || !('*' in self)",message="'*' promotes all topics; remove it or the other names"
	// +listType=set
	Topics []string `json:"topics"`
	// Promotes at once, without asking the source. Records that are not copied
	// yet are lost.
	Force bool `json:"force,omitempty"`
	// Regular expression for the topics that "*" leaves out. They stay
	// read-only, and keep following the source.
	// +kubebuilder:validation:MaxLength=4096
	ExcludeTopics string `json:"excludeTopics,omitempty"`
	// Regular expression for the groups that stay on the source. The promotion
	// does not wait for them.
	// +kubebuilder:validation:MaxLength=4096
	ExcludeGroups string `json:"excludeGroups,omitempty"`
}

// KafkaMirrorStatus summarizes a mirror.
type KafkaMirrorStatus struct {
	// Conditions of the mirror. Ready says whether it works as declared, and
	// Promoted whether the topics of spec.promote accept writes.
	// +kubebuilder:validation:MaxItems=16
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`
	// The metadata.generation that this status describes.
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// Cluster id of the source.
	SourceClusterID string `json:"sourceClusterId,omitempty"`
	// Number of topics, in any state.
	TopicCount int32 `json:"topicCount,omitempty"`
	// Number of topics that accept writes.
	PromotedTopicCount int32 `json:"promotedTopicCount,omitempty"`
	// Records that are still to be copied, updated every 30 seconds. It is absent
	// while the lag of a topic is unknown.
	LagRecords *int64 `json:"lagRecords,omitempty"`
}

// KafkaMirrorList is a list of mirrors.
//
// +kubebuilder:object:root=true
type KafkaMirrorList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`

	Items []KafkaMirror `json:"items"`
}
