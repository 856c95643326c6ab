package v1alpha1

import (
	"cmp"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// KafkaUser declares a user of the cluster with its authentication, ACLs and
// quotas. metadata.name is the user's name. Deleting a KafkaUser revokes its
// access.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:metadata:annotations="argocd.argoproj.io/sync-options=Prune=false,Delete=false"
// +kubebuilder:metadata:annotations="kustomize.toolkit.fluxcd.io/prune=disabled"
// +kubebuilder:resource:shortName=kku,categories=kaas
// +kubebuilder:printcolumn:name="Authentication",type=string,JSONPath=`.spec.authentication.type`,description="How the user proves who it is"
// +kubebuilder:printcolumn:name="Authorization",type=string,JSONPath=`.spec.authorization.type`,description="How the user is authorized"
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`,description="Whether the user is as declared"
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`,description="Why the user is ready or not"
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Secret",type=string,priority=1,JSONPath=`.status.secret`,description="Secret with what the user needs to connect"
// +kubebuilder:validation:XValidation:rule="!has(self.spec.authentication) || self.spec.authentication.type != 'tls' || size(self.metadata.name) <= 64",message="metadata.name of a user with a certificate (type tls) has to be at most 64 characters long, as the certificate's common name"
type KafkaUser struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Desired state of the user.
	Spec KafkaUserSpec `json:"spec"`
	// Observed state of the user. kaas writes it.
	Status KafkaUserStatus `json:"status,omitzero"`
}

// KafkaUserSpec is what the author of a user decides.
//
// +kubebuilder:validation:XValidation:rule="!has(self.secretNamespaces) || size(self.secretNamespaces) == 0 || has(self.authentication) && self.authentication.type != 'tls-external' && !has(self.authentication.certificateRef)",message="this user has no Secret to copy; remove secretNamespaces, or give the user a password or a certificate from the operator"
type KafkaUserSpec struct {
	// Principal of the ACLs, if it is not the user with this resource's name:
	// User:* for all users, a token group such as Group:ops, or a certificate's
	// subject such as User:CN=ada,O=example.
	// +kubebuilder:validation:Pattern=`^[^:]+:.+$`
	// +kubebuilder:validation:MaxLength=1024
	Principal string `json:"principal,omitempty"`
	// How the user authenticates. Omit it if another system authenticates the
	// user, as with OAuth.
	Authentication *UserAuthentication `json:"authentication,omitempty"`
	// ACLs of the user.
	Authorization *UserAuthorization `json:"authorization,omitempty"`
	// Quotas of the user.
	Quotas *UserQuotas `json:"quotas,omitempty"`
	// Namespaces that get a copy of the user's Secret, 64 at most. Each must be
	// in the chart's users.secretNamespaces. A password from a Secret is copied
	// only if that Secret has the label kaas.rs/copy-password=true.
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MaxLength=63
	// +kubebuilder:validation:items:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`
	// +listType=set
	SecretNamespaces []string `json:"secretNamespaces,omitempty"`
	// Additions to the objects that the operator creates for the user.
	// +optional
	Template UserTemplate `json:"template,omitzero"`
}

// UserTemplate is what the operator adds to the objects of a user.
type UserTemplate struct {
	// Additions to the user's Secret.
	// +optional
	Secret SecretTemplate `json:"secret,omitzero"`
}

// SecretTemplate is what the operator adds to a Secret.
type SecretTemplate struct {
	// Labels and annotations of the Secret.
	// +optional
	Metadata TemplateMetadata `json:"metadata,omitzero"`
}

// TemplateMetadata holds labels and annotations.
type TemplateMetadata struct {
	// Labels to put on the Secret, 64 at most.
	// +kubebuilder:validation:MaxProperties=64
	Labels map[string]string `json:"labels,omitempty"`
	// Annotations to put on the Secret, 64 at most.
	// +kubebuilder:validation:MaxProperties=64
	Annotations map[string]string `json:"annotations,omitempty"`
}

// AuthenticationType is how a user proves who it is.
//
// +kubebuilder:validation:Enum=scram-sha-512;scram-sha-256;tls;tls-external
type AuthenticationType string

// The ways to prove who one is.
const (
	AuthenticationScramSHA512 AuthenticationType = "scram-sha-512"
	AuthenticationScramSHA256 AuthenticationType = "scram-sha-256"
	AuthenticationTLS         AuthenticationType = "tls"
	AuthenticationTLSExternal AuthenticationType = "tls-external"
)

// UserAuthentication is how a user proves who it is. Which fields count depends on the type.
//
// +kubebuilder:validation:XValidation:rule="self.type in ['scram-sha-512', 'scram-sha-256'] || !(has(self.password) || has(self.scram))",message="password and scram are for the types scram-sha-512 and scram-sha-256; remove them or change the type"
// +kubebuilder:validation:XValidation:rule="self.type in ['tls', 'tls-external'] || !has(self.certificateRef)",message="certificateRef is for the types tls and tls-external; remove it or change the type"
// +kubebuilder:validation:XValidation:rule="!(has(self.password) && has(self.scram))",message="password and scram exclude each other; keep one of them"
// +kubebuilder:validation:XValidation:rule="self.type == 'tls' || !(has(self.validityDays) || has(self.renewalDays))",message="validityDays and renewalDays are for the type tls; remove them or change the type"
// +kubebuilder:validation:XValidation:rule="(has(self.renewalDays) ? self.renewalDays : 30) < (has(self.validityDays) ? self.validityDays : 365)",message="renewalDays (30 unless set) has to be less than validityDays (365 unless set)"
type UserAuthentication struct {
	// scram-sha-512 and scram-sha-256: a password. tls: a certificate that the
	// operator issues. tls-external: a certificate from another CA.
	Type AuthenticationType `json:"type"`
	// Secret with the user's password, for the scram types. Without it and without
	// scram, the operator generates a password of 32 characters into the user's
	// Secret.
	Password *UserPassword `json:"password,omitempty"`
	// Credential that was derived from the password elsewhere, so that the cluster
	// never sees the password.
	Scram *ScramCredential `json:"scram,omitempty"`
	// Secret with a certificate from elsewhere in tls.crt. The operator issues
	// none then, and checks that its subject is the user's principal.
	CertificateRef *NameReference `json:"certificateRef,omitempty"`
	// Validity of the user's certificate in days. The default is 365.
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=36500
	ValidityDays int32 `json:"validityDays,omitempty"`
	// Days before expiry at which the certificate is renewed. The default is 30.
	// +kubebuilder:validation:Minimum=1
	RenewalDays int32 `json:"renewalDays,omitempty"`
}

// HasPassword reports whether the user authenticates with SCRAM. The receiver may be nil.
func (a *UserAuthentication) HasPassword() bool {
	return a != nil && (a.Type == AuthenticationScramSHA512 || a.Type == AuthenticationScramSHA256)
}

// NeedsOperator reports whether the operator has something to create or to check for the user. The
// receiver may be nil.
func (a *UserAuthentication) NeedsOperator() bool {
	return a != nil && (a.Type != AuthenticationTLSExternal || a.CertificateRef != nil)
}

// UserPassword names the key of a Secret that holds a password, in one of two spellings; SecretKey
// reads both.
//
// +kubebuilder:validation:XValidation:rule="has(self.valueFrom) ? !has(self.name) && !has(self.key) : has(self.name) && has(self.key)",message="name the Secret and the key in it, for example password: {name: my-secret, key: password}; valueFrom takes the place of both"
type UserPassword struct {
	// Name of the Secret, in the same namespace.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name,omitempty"`
	// Key in the Secret whose value is the password.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Key string `json:"key,omitempty"`
	// Strimzi's way to write name and key.
	ValueFrom *PasswordSource `json:"valueFrom,omitempty"`
}

// PasswordSource is Strimzi's way to say where a password is.
type PasswordSource struct {
	// Secret and key that hold the password.
	SecretKeyRef SecretKey `json:"secretKeyRef"`
}

// SecretKey names a key of a Secret in the same namespace.
type SecretKey struct {
	// Name of the Secret, in the same namespace.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`
	// Key in the Secret whose value is the password.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Key string `json:"key"`
	// Accepted for manifests of Strimzi. The Secret is always required.
	Optional bool `json:"optional,omitempty"`
}

// SecretKey returns where the password is, in whichever spelling the author chose.
func (p UserPassword) SecretKey() SecretKey {
	if p.ValueFrom != nil {
		return p.ValueFrom.SecretKeyRef
	}
	return SecretKey{Name: p.Name, Key: p.Key}
}

// ScramCredential is a SCRAM credential (RFC 5802). The byte fields are base64 in manifests.
type ScramCredential struct {
	// Salt of the credential, in base64.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=1024
	Salt []byte `json:"salt"`
	// StoredKey of RFC 5802, in base64.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=128
	StoredKey []byte `json:"storedKey"`
	// ServerKey of RFC 5802, in base64.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=128
	ServerKey []byte `json:"serverKey"`
	// Iterations with which the keys were derived, 4096 to 16384.
	// +kubebuilder:validation:Minimum=4096
	// +kubebuilder:validation:Maximum=16384
	Iterations int32 `json:"iterations"`
}

// NameReference names an object in the same namespace.
type NameReference struct {
	// Name of the object, in the same namespace.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`
}

// UserAuthorization is what a user may do.
type UserAuthorization struct {
	// Type of authorization. The only one is simple, which uses acls.
	// +kubebuilder:validation:Enum=simple
	Type string `json:"type"`
	// ACLs that allow or deny operations, 1024 at most. An operation that no ACL
	// allows is denied, and deny wins over allow.
	// +kubebuilder:validation:MaxItems=1024
	// +listType=atomic
	ACLs []ACLRule `json:"acls,omitempty"`
}

// ACLRule allows or denies operations on a resource. Empty fields stand for the defaults that their
// comments name, which readers apply; the stored object stays as written.
//
// +kubebuilder:validation:XValidation:rule="self.resource.type != 'topic' || (has(self.operations) ? self.operations.all(o, o in ['All', 'Alter', 'AlterConfigs', 'Create', 'Delete', 'Describe', 'DescribeConfigs', 'Read', 'Write']) : !has(self.operation) || self.operation in ['All', 'Alter', 'AlterConfigs', 'Create', 'Delete', 'Describe', 'DescribeConfigs', 'Read', 'Write'])",message="a rule for a topic takes the operations Read, Write, Create, Delete, Alter, Describe, AlterConfigs, DescribeConfigs and All"
// +kubebuilder:validation:XValidation:rule="self.resource.type != 'group' || (has(self.operations) ? self.operations.all(o, o in ['All', 'AlterConfigs', 'Delete', 'Describe', 'DescribeConfigs', 'Read']) : !has(self.operation) || self.operation in ['All', 'AlterConfigs', 'Delete', 'Describe', 'DescribeConfigs', 'Read'])",message="a rule for a group takes the operations Read, Describe, Delete, AlterConfigs, DescribeConfigs and All"
// +kubebuilder:validation:XValidation:rule="self.resource.type != 'transactionalId' || (has(self.operations) ? self.operations.all(o, o in ['All', 'Describe', 'Write']) : !has(self.operation) || self.operation in ['All', 'Describe', 'Write'])",message="a rule for a transactionalId takes the operations Write, Describe and All"
// +kubebuilder:validation:XValidation:rule="self.resource.type != 'cluster' || (has(self.operations) ? self.operations.all(o, o in ['All', 'Alter', 'AlterConfigs', 'ClusterAction', 'Create', 'Describe', 'DescribeConfigs', 'IdempotentWrite']) : !has(self.operation) || self.operation in ['All', 'Alter', 'AlterConfigs', 'ClusterAction', 'Create', 'Describe', 'DescribeConfigs', 'IdempotentWrite'])",message="a rule for the cluster takes the operations Create, Alter, Describe, AlterConfigs, DescribeConfigs, ClusterAction, IdempotentWrite and All"
// +kubebuilder:validation:XValidation:rule="has(self.operations) != has(self.operation)",message="name the operations of the rule, for example operations: [Read, Describe]; operation takes their place and excludes them"
type ACLRule struct {
	// Resource to which the ACL applies.
	Resource ACLResource `json:"resource"`
	// Operations to allow or deny: Read, Write, Create, Delete, Alter, Describe,
	// ClusterAction, AlterConfigs, DescribeConfigs, IdempotentWrite or All. Which
	// ones apply depends on the resource.
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:Enum=Read;Write;Create;Delete;Alter;Describe;ClusterAction;AlterConfigs;DescribeConfigs;IdempotentWrite;All
	// +kubebuilder:validation:items:MaxLength=16
	// +listType=atomic
	Operations []string `json:"operations,omitempty"`
	// Strimzi's older way to write a single operation.
	// +kubebuilder:validation:Enum=Read;Write;Create;Delete;Alter;Describe;ClusterAction;AlterConfigs;DescribeConfigs;IdempotentWrite;All
	// +kubebuilder:validation:MaxLength=16
	Operation string `json:"operation,omitempty"`
	// allow (the default) or deny.
	// +kubebuilder:validation:Enum=allow;deny
	Type string `json:"type,omitempty"`
	// IP address of the clients to which the ACL applies. The default, *, means
	// all.
	// +kubebuilder:validation:MaxLength=255
	Host string `json:"host,omitempty"`
}

// AllOperations returns the operations of the rule, in whichever spelling the author chose.
func (r ACLRule) AllOperations() []string {
	if len(r.Operations) == 0 && r.Operation != "" {
		return []string{r.Operation}
	}
	return r.Operations
}

// ACLResource is what a rule is about.
//
// +kubebuilder:validation:XValidation:rule=`self.type == 'cluster' || (has(self.name) && self.name != "")`,message="name the resource of the rule, for example resource: {type: topic, name: orders}; the name * stands for all"
type ACLResource struct {
	// topic, group, cluster or transactionalId.
	// +kubebuilder:validation:Enum=topic;group;cluster;transactionalId
	Type string `json:"type"`
	// Name of the topic, group or transactional id; * stands for all. Ignored for
	// the cluster.
	// +kubebuilder:validation:MaxLength=1024
	Name string `json:"name,omitempty"`
	// literal (the default): name is the whole name. prefix: name is a prefix.
	// +kubebuilder:validation:Enum=literal;prefix
	PatternType string `json:"patternType,omitempty"`
}

// UserQuotas limits a user on each broker. A byte rate has two names; ProducerRate and ConsumerRate
// read both.
//
// +kubebuilder:validation:XValidation:rule="!(has(self.producerMaxByteRatePerBroker) && has(self.producerByteRate))",message="producerMaxByteRatePerBroker and producerByteRate are the same quota; keep one of them"
// +kubebuilder:validation:XValidation:rule="!(has(self.consumerMaxByteRatePerBroker) && has(self.consumerByteRate))",message="consumerMaxByteRatePerBroker and consumerByteRate are the same quota; keep one of them"
type UserQuotas struct {
	// Bytes per second that the user may produce to each broker.
	// +kubebuilder:validation:Minimum=0
	ProducerMaxByteRatePerBroker *int64 `json:"producerMaxByteRatePerBroker,omitempty"`
	// Bytes per second that the user may consume from each broker.
	// +kubebuilder:validation:Minimum=0
	ConsumerMaxByteRatePerBroker *int64 `json:"consumerMaxByteRatePerBroker,omitempty"`
	// Strimzi's name of producerMaxByteRatePerBroker.
	// +kubebuilder:validation:Minimum=0
	ProducerByteRate *int64 `json:"producerByteRate,omitempty"`
	// Strimzi's name of consumerMaxByteRatePerBroker.
	// +kubebuilder:validation:Minimum=0
	ConsumerByteRate *int64 `json:"consumerByteRate,omitempty"`
	// Share of the time of one processor thread that the user's requests may take
	// on each broker, in percent: 200 is the time of two threads.
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=1000000
	RequestPercentage *int32 `json:"requestPercentage,omitempty"`
	// Partitions per second that the user may create or delete.
	// +kubebuilder:validation:Minimum=0
	ControllerMutationRate *float64 `json:"controllerMutationRate,omitempty"`

	// Copied is set by UnmarshalJSON and is not part of the resource. Leave it as it is. It is
	// exported because Kubernetes' equality.Semantic panics on unexported fields.
	Copied CopiedRates `json:"-"`
}

// ProducerRate returns the limit of producing in bytes per second, under whichever name the author
// wrote it; nil is none.
func (q UserQuotas) ProducerRate() *int64 {
	q = q.asWritten()
	return cmp.Or(q.ProducerMaxByteRatePerBroker, q.ProducerByteRate)
}

// ConsumerRate returns the limit of consuming in bytes per second, under whichever name the author
// wrote it; nil is none.
func (q UserQuotas) ConsumerRate() *int64 {
	q = q.asWritten()
	return cmp.Or(q.ConsumerMaxByteRatePerBroker, q.ConsumerByteRate)
}

// KafkaUserStatus is what became of the spec.
type KafkaUserStatus struct {
	// Conditions of the user. Ready says whether the user matches the spec, and if
	// not, what to do.
	// +kubebuilder:validation:MaxItems=16
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`
	// The metadata.generation that this status describes. If it is lower, the last
	// change is not applied yet.
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// Name of the user for the cluster, the principal without its "User:".
	Username string `json:"username,omitempty"`
	// Name of the Secret with the user's credentials and connection settings.
	// +kubebuilder:validation:MaxLength=253
	Secret string `json:"secret,omitempty"`
	// Random name of the newest SCRAM verifier. The operator writes it.
	// +kubebuilder:validation:MaxLength=64
	PasswordRevision string `json:"passwordRevision,omitempty"`
	// Name of the SCRAM verifier that the brokers use. A new password appears in
	// the user's Secret when this equals passwordRevision.
	// +kubebuilder:validation:MaxLength=64
	AppliedPasswordRevision string `json:"appliedPasswordRevision,omitempty"`
}

// KafkaUserList is a list of users.
//
// +kubebuilder:object:root=true
type KafkaUserList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`

	Items []KafkaUser `json:"items"`
}
