package auth

// PatternType says how the name in a rule is compared, numbered as on Kafka's wire
// (org.apache.kafka.common.resource.PatternType, KIP-290).
type PatternType int8

// The types of patterns. AnyPattern and Match stand in filters only: Match finds every rule that
// holds for a resource of the given name.
const (
	AnyPattern PatternType = 1
	Match      PatternType = 2
	Literal    PatternType = 3
	Prefixed   PatternType = 4
)

// Permission says whether a rule allows or denies, numbered as on Kafka's wire
// (org.apache.kafka.common.acl.AclPermissionType).
type Permission int8

// The permissions. AnyPermission stands in filters only.
const (
	AnyPermission Permission = 1
	Deny          Permission = 2
	Allow         Permission = 3
)

// Wildcard is the literal name that matches every resource of a type, and the host that matches
// every address.
const Wildcard = "*"

// Rule is one of Kafka's access control entries, with what it protects. Two equal rules are the
// same rule.
type Rule struct {
	Resource   ResourceType `json:"resource"`
	Name       string       `json:"name"`
	Pattern    PatternType  `json:"pattern"`
	Principal  string       `json:"principal"` // "User:ada", "Group:ops", or WildcardPrincipal
	Host       string       `json:"host"`      // an address, a network such as 10.0.0.0/8, or Wildcard
	Operation  Operation    `json:"operation"`
	Permission Permission   `json:"permission"`
}

// Authorizer decides what clients may do. It never blocks.
type Authorizer interface {
	// Authorize reports whether the subject may do the operation on the resource, which need not
	// exist.
	Authorize(s *Subject, op Operation, r Resource) bool
	// AuthorizeAny reports whether there may be a resource of the type on which the subject may do
	// the operation.
	AuthorizeAny(s *Subject, op Operation, t ResourceType) bool
}
