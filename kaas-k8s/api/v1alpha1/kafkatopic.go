package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// The comments of fields are what `kubectl explain` shows: they speak to the authors of manifests,
// and wrap at its 76 columns.

// KafkaTopic declares a topic: how many partitions it has, how it is
// configured, and where its data may live. Topics that clients create get a
// KafkaTopic as well, and a change that a client makes appears in it. Deleting
// a KafkaTopic deletes the topic.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:metadata:annotations="argocd.argoproj.io/sync-options=Prune=false,Delete=false"
// +kubebuilder:metadata:annotations="kustomize.toolkit.fluxcd.io/prune=disabled"
// +kubebuilder:resource:shortName=kkt,categories=kaas
// +kubebuilder:printcolumn:name="Topic",type=string,JSONPath=`.status.topicName`,description="Name of the topic for Kafka clients"
// +kubebuilder:printcolumn:name="Partitions",type=integer,JSONPath=`.status.partitionCount`,description="Partitions that exist"
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`,description="Whether the topic is as declared"
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`,description="Why the topic is ready or not"
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Volume",type=string,priority=1,JSONPath=`.status.volume`,description="Volumes that hold the topic"
// +kubebuilder:printcolumn:name="Moving",type=integer,priority=1,JSONPath=`.status.partitionsToMove`,description="Partitions that are still to move to another volume"
// +kubebuilder:printcolumn:name="Outside Spec",type=integer,priority=1,JSONPath=`.status.partitionsOutsideSpec`,description="Partitions on a volume that spec.storage does not allow"
// +kubebuilder:printcolumn:name="Topic ID",type=string,priority=1,JSONPath=`.status.topicId`,description="Id that tells the topic from earlier ones of the same name"
// +kubebuilder:validation:XValidation:rule=`size(self.metadata.name) <= 249 || (has(self.spec.topicName) && self.spec.topicName != "")`,message="metadata.name has more than the 249 characters that Kafka allows for a topic; use a shorter one or set spec.topicName"
// +kubebuilder:validation:XValidation:rule="!has(self.spec.partitions) || (has(oldSelf.spec.partitions) && self.spec.partitions == oldSelf.spec.partitions) || !has(oldSelf.status) || !has(oldSelf.status.partitionCount) || self.spec.partitions >= oldSelf.status.partitionCount",message="spec.partitions is less than the partitions that the topic has (status.partitionCount), and partitions can only grow; set that number or more"
type KafkaTopic struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Desired state of the topic. An empty one, {}, creates a topic with the
	// brokers' defaults.
	Spec KafkaTopicSpec `json:"spec"`
	// Observed state of the topic. kaas writes it.
	Status KafkaTopicStatus `json:"status,omitzero"`
}

// TopicName returns the name that Kafka clients use: spec.topicName, or the object's name when that
// is empty.
func (t *KafkaTopic) TopicName() string {
	if t.Spec.TopicName != "" {
		return t.Spec.TopicName
	}
	return t.Name
}

// KafkaTopicSpec is what the author of a topic decides.
//
// The rules compare whole specs: one on the field itself would not see that the field goes and
// comes back smaller.
//
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.partitions) || (has(self.partitions) && self.partitions >= oldSelf.partitions)",message="spec.partitions can only grow, and has to stay once it is set; keep the number or raise it. Replacing the resource by force (kubectl replace --force) empties the topic"
// +kubebuilder:validation:XValidation:rule=`(has(self.topicName) ? self.topicName : "") == (has(oldSelf.topicName) ? oldSelf.topicName : "")`,message="spec.topicName cannot be changed, added or removed later; put the old value back. For another name, create a second KafkaTopic and copy the records"
type KafkaTopicSpec struct {
	// Name of the topic for Kafka clients, if that is not a valid Kubernetes name,
	// such as Orders_v1. The default is metadata.name. It cannot be changed.
	// +kubebuilder:validation:MaxLength=249
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-zA-Z0-9._-]*$') && self != '.' && self != '..'",message="a topic's name consists of the letters a to z and A to Z, digits, '.', '_' and '-', and is not '.' or '..'"
	TopicName string `json:"topicName,omitempty"`
	// Number of partitions, 10000 at most. It can be raised, but not lowered. The
	// default is the brokers' num.partitions at the topic's creation.
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=10000
	Partitions int32 `json:"partitions,omitempty"`
	// Number of brokers that are listed as replicas. It adds no copies: kaas
	// stores one copy on the shared volume, whose storage has to protect it.
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=32767
	Replicas *int32 `json:"replicas,omitempty"`
	// Topic settings by Kafka's names, such as retention.ms. Unset ones follow the
	// brokers' settings. Values may be strings, numbers or booleans. Durations and
	// sizes may have a unit, such as 7d or 256MiB.
	Config TopicConfig `json:"config,omitempty"`
	// Volumes of the pool on which partitions are created. The default is all
	// volumes that are not reserved. A change applies to new partitions and moves
	// none.
	Storage *TopicStorage `json:"storage,omitempty"`
	// Namespaces of the teams whose users may have ACLs for Read and Describe on
	// this topic, 256 at most. Removing a team revokes those ACLs.
	// +kubebuilder:validation:MaxItems=256
	// +kubebuilder:validation:items:MaxLength=63
	// +kubebuilder:validation:items:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`
	// +listType=set
	Readers []string `json:"readers,omitempty"`
}

// TopicStorage places a topic in a pool of volumes. At most one of the fields is set.
//
// +kubebuilder:validation:XValidation:rule="!(has(self.volumes) && size(self.volumes) > 0 && has(self.volumeSelector) && size(self.volumeSelector) > 0)",message="volumes and volumeSelector exclude each other; keep one of them"
type TopicStorage struct {
	// Names of volumes of the pool. It excludes volumeSelector.
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MinLength=1
	// +kubebuilder:validation:items:MaxLength=63
	// +listType=set
	Volumes []string `json:"volumes,omitempty"`
	// Labels that a volume of the pool must have, all of them. It excludes
	// volumes.
	// +kubebuilder:validation:MaxProperties=16
	VolumeSelector map[string]string `json:"volumeSelector,omitempty"`
}

// KafkaTopicStatus is what became of the spec.
type KafkaTopicStatus struct {
	// Conditions of the topic. Ready says whether the topic matches the spec, and
	// if not, what to do.
	// +kubebuilder:validation:MaxItems=16
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`
	// The metadata.generation that this status describes. If it is lower, the last
	// change is not applied yet.
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// Id of the topic, a UUID. A topic that is deleted and created again gets
	// another.
	// +kubebuilder:validation:MaxLength=36
	TopicID string `json:"topicId,omitempty"`
	// Name of the topic for Kafka clients.
	// +kubebuilder:validation:MaxLength=249
	TopicName string `json:"topicName,omitempty"`
	// Number of partitions that exist.
	PartitionCount int32 `json:"partitionCount,omitempty"`
	// Volumes that hold the topic, separated by commas.
	// +kubebuilder:validation:MaxLength=4096
	Volume string `json:"volume,omitempty"`
	// Number of partitions that are still to move to another volume.
	PartitionsToMove int32 `json:"partitionsToMove,omitempty"`
	// Number of partitions on a volume that spec.storage does not allow. They stay
	// there until the annotation kaas.rs/migrate-to-volume moves them.
	PartitionsOutsideSpec int32 `json:"partitionsOutsideSpec,omitempty"`
	// Volume of each partition, by the partition's number.
	// +kubebuilder:validation:MaxProperties=10000
	VolumeAssignments map[string]string `json:"volumeAssignments,omitempty"`
}

// KafkaTopicList is a list of topics.
//
// +kubebuilder:object:root=true
type KafkaTopicList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`

	Items []KafkaTopic `json:"items"`
}
