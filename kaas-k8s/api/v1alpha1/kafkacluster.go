package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// KafkaCluster declares how clients reach the brokers. The operator creates the
// Services, routes and certificates for that. The Helm chart renders this
// resource and owns the brokers, so change it with helm upgrade. metadata.name is
// the name of the brokers' StatefulSet. Deleting a KafkaCluster deletes no records.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:metadata:annotations="argocd.argoproj.io/sync-options=Prune=false,Delete=false"
// +kubebuilder:metadata:annotations="kustomize.toolkit.fluxcd.io/prune=disabled"
// +kubebuilder:resource:shortName=kkc,categories=kaas
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`,description="Whether clients are served"
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`,description="Why the cluster is ready or not"
// +kubebuilder:printcolumn:name="Brokers",type=string,JSONPath=`.status.brokers`,description="Ready and wanted brokers"
// +kubebuilder:printcolumn:name="Controller",type=string,JSONPath=`.status.controller`,description="Pod of the active controller"
// +kubebuilder:printcolumn:name="Version",type=string,JSONPath=`.status.version`,description="Version of kaas on the active controller"
// +kubebuilder:printcolumn:name="Leaderless",type=integer,JSONPath=`.status.leaderlessPartitions`,description="Partitions without a leader"
// +kubebuilder:printcolumn:name="Bootstrap",type=string,JSONPath=`.status.listeners[0].bootstrapServers`,description="Where clients of the first listener connect"
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Format",type=integer,priority=1,JSONPath=`.status.formatLevel`,description="Format level of the cluster's files"
// +kubebuilder:printcolumn:name="Restorable",type=integer,priority=1,JSONPath=`.status.deletedTopicCount`,description="Deleted topics that can be restored"
// +kubebuilder:printcolumn:name="Backup",type=date,priority=1,JSONPath=`.status.lastBackupTime`,description="Age of the last backup"
// +kubebuilder:printcolumn:name="Warnings",type=string,priority=1,JSONPath=`.status.warnings`,description="Conditions that need attention"
// +kubebuilder:printcolumn:name="Message",type=string,priority=1,JSONPath=`.status.conditions[?(@.type=="Ready")].message`,description="What is missing"
// +kubebuilder:validation:XValidation:rule="self.spec.listeners.all(l, l.type == 'internal' || size(self.metadata.name) + size(l.name) <= 52)",message="the Service CLUSTER-LISTENER-bootstrap would have more than 63 characters; shorten the name of the listener or of the cluster"
type KafkaCluster struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// The brokers and their listeners.
	Spec KafkaClusterSpec `json:"spec"`
	// Whether clients are served, and where they connect. The operator and the
	// active controller write it. Until then, Ready is Unknown.
	// +kubebuilder:default={conditions: {{type: "Ready", status: "Unknown", reason: "NoOperator", lastTransitionTime: "1970-01-01T00:00:00Z", message: "no operator has reported yet. If this lasts, its pod cannot start (image, quota, LimitRange, Pod Security, no node), or cannot reach the Kubernetes API server (egress policy); see kubectl describe replicasets,pods -l app.kubernetes.io/component=operator"}}}
	Status KafkaClusterStatus `json:"status,omitzero"`
}

// ReasonNoOperator comes with the status Unknown of a KafkaCluster's ConditionReady: no operator
// keeps the condition current.
const ReasonNoOperator = "NoOperator"

// KafkaClusterSpec describes the brokers that the chart runs.
type KafkaClusterSpec struct {
	// Number of brokers in the chart's values. It does not scale them, and the
	// operator follows the StatefulSet if that was scaled to another number.
	// With 0, the listeners keep the Services and addresses that they have.
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=1000
	Replicas int32 `json:"replicas"`
	// Highest number of brokers that an autoscaler may run. Certificates name all of
	// them in advance, where their host names follow from the listener.
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=1000
	MaxReplicas int32 `json:"maxReplicas,omitempty"`
	// Labels that select the brokers' pods.
	// +kubebuilder:validation:MinProperties=1
	// +kubebuilder:validation:MaxProperties=16
	PodSelector map[string]string `json:"podSelector"`
	// DNS domain of the Kubernetes cluster, usually cluster.local. Without it, the
	// names of Services end in .svc.
	// +kubebuilder:validation:MaxLength=253
	ClusterDomain string `json:"clusterDomain,omitempty"`
	// The ports on which every broker accepts clients.
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:XValidation:rule="self.all(a, self.exists_one(b, a.port == b.port))",message="two listeners have the same port; give each its own"
	Listeners []Listener `json:"listeners"`
}

// KafkaClusterStatus is what the operator and the active controller observed.
type KafkaClusterStatus struct {
	// The metadata.generation that this status describes.
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// Ready is true when a broker is ready, every partition has a leader, and every
	// listener has its addresses, routes and certificate. It is Unknown while no
	// operator runs. Each kind of problem has a condition while it lasts. DataMissing,
	// VolumeFull, CoordinatorDamaged and TieringStopped make Ready false. CAExpiring
	// means that a provided CA expires within 28 days, or has expired. Blocked says
	// why a pod, a Job or a volume of the release does not reach its declared state.
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`
	// Types of the conditions that need attention, for display, such as
	// BackupFailed,Blocked.
	Warnings string `json:"warnings,omitempty"`
	// What clients need to connect, in the order of spec.listeners.
	// +listType=map
	// +listMapKey=name
	Listeners []ListenerStatus `json:"listeners,omitempty"`
	// Number of brokers whose pods are ready, without the fenced ones.
	ReadyBrokers *int32 `json:"readyBrokers,omitempty"`
	// Node ids of the brokers that the active controller has fenced.
	// +listType=set
	FencedBrokers []int32 `json:"fencedBrokers,omitempty"`
	// Ready and wanted brokers for display, such as 2/3.
	Brokers string `json:"brokers,omitempty"`
	// Pod of the active controller. It is absent while there is none.
	Controller string `json:"controller,omitempty"`
	// Version of kaas on the active controller, or on the last one.
	Version string `json:"version,omitempty"`
	// Format level of the cluster's files. The chart refuses an upgrade from a
	// level below 5.
	FormatLevel int32 `json:"formatLevel,omitempty"`
	// Time of the snapshot that the last complete backup has saved. It is absent
	// before the first backup.
	LastBackupTime *metav1.Time `json:"lastBackupTime,omitempty"`
	// Number of partitions of all topics.
	Partitions int32 `json:"partitions,omitempty"`
	// Number of partitions that have been without a leader for 5 seconds. It is
	// absent while brokers run without a controller.
	LeaderlessPartitions *int32 `json:"leaderlessPartitions,omitempty"`
	// Deleted topics that can still be restored: the 1,000 with the most time left.
	// +listType=map
	// +listMapKey=topicId
	DeletedTopics []DeletedTopic `json:"deletedTopics,omitempty"`
	// Number of all deleted topics that can still be restored.
	DeletedTopicCount int32 `json:"deletedTopicCount,omitempty"`
}

// DeletedTopic is a topic whose KafkaTopic was deleted, and whose records are kept.
type DeletedTopic struct {
	// Name of the topic in Kafka.
	TopicName string `json:"topicName"`
	// A KafkaTopic with this value in the annotation kaas.rs/topic-id restores the topic.
	TopicID string `json:"topicId"`
	// Size of its files. It is absent until they have been read.
	SizeBytes *int64 `json:"sizeBytes,omitempty"`
	// Time until the records are deleted, rounded down to minutes. It passes only
	// while the cluster has a controller. A full volume deletes them earlier,
	// unless the topic is tiered.
	TimeLeft metav1.Duration `json:"timeLeft"`
}

// ListenerStatus is what clients of one listener need to connect.
type ListenerStatus struct {
	// Name of the listener.
	Name string `json:"name"`
	// Value for a client's bootstrap.servers. It is absent until an address is known.
	BootstrapServers string `json:"bootstrapServers,omitempty"`
	// The addresses in bootstrapServers.
	Addresses []ListenerAddress `json:"addresses,omitempty"`
	// The address that each broker advertises, as far as it is known.
	Brokers []BrokerAddress `json:"brokers,omitempty"`
	// Certificates that clients trust, as PEM. They are absent without TLS, and
	// where the listener's Secret does not name its CA, as with a public CA.
	Certificates []string `json:"certificates,omitempty"`
}

// ListenerAddress is an address that clients connect to.
type ListenerAddress struct {
	// DNS name or IP address.
	Host string `json:"host"`
	// TCP port.
	Port int32 `json:"port"`
}

// BrokerAddress is the address of one broker.
type BrokerAddress struct {
	// Node id of the broker.
	Broker int32 `json:"broker"`

	ListenerAddress `json:",inline"`
}

// KafkaClusterList is a list of clusters.
//
// +kubebuilder:object:root=true
type KafkaClusterList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`

	Items []KafkaCluster `json:"items"`
}
