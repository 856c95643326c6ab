package policy

import (
	"crypto/rand"
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// AllBrokers is the key of the settings that apply to every broker without its own value.
const AllBrokers = ""

// Policy is everything that administrators have decided, at one version. It is deeply immutable:
// change a Clone.
type Policy struct {
	assignment.Version
	// Salt is the secret from which the salts of unknown users are derived.
	Salt []byte `json:"salt"`
	// Users holds the password verifiers, by user name.
	Users  map[string]Verifiers `json:"users,omitempty"`
	Rules  []auth.Rule          `json:"rules,omitempty"`
	Quotas []auth.Quota         `json:"quotas,omitempty"`
	// Settings are the dynamic broker settings, by node id or AllBrokers, and then by Kafka's
	// names.
	Settings map[string]map[string]string `json:"settings,omitempty"`
	// CleanupDefaults are the values that the registered brokers may have for the settings that decide how long
	// data stays, by broker key. A missing key has only Kafka's default. The map is replaced as a whole.
	// v0.0.10 drops it.
	CleanupDefaults map[string][]string `json:"cleanupDefaults,omitempty"`
	// Subscriptions are the client metrics subscriptions, by name (KIP-714).
	Subscriptions map[string]map[string]string `json:"subscriptions,omitempty"`
	// Groups are the settings of consumer groups, by group id and then by Kafka's names (KIP-848).
	// A group without settings has no entry.
	Groups map[string]map[string]string `json:"groups,omitempty"`
	// Mirrors are the mirrors of other clusters, by name.
	Mirrors map[string]Mirror `json:"mirrors,omitempty"`
	// Declared are the last applied declarations of users, groups and the wildcard principal, by
	// the name of the declaring object.
	Declared map[string]Declaration `json:"declared,omitempty"`
	// RevokedCertificates are the subjects of the client certificates that brokers refuse, sorted.
	// Earlier releases drop them.
	RevokedCertificates []string `json:"revokedCertificates,omitempty"`
	// Protections are what a starting broker must not lack.
	Protections Protections `json:"protections,omitzero"`
}

// Verifiers are one user's, by mechanism. Policies share them, so a change needs a new map. The values
// are pointers because even the smallest map has room for eight.
type Verifiers map[string]*auth.Verifier

// saltSize is the length of Policy.Salt, in bytes.
const saltSize = 32

// New is the policy of a new cluster. It is older than all others.
func New() *Policy { return &Policy{Salt: newSalt()} }

func newSalt() []byte {
	salt := make([]byte, saltSize)
	_, _ = rand.Read(salt) // never fails
	return salt
}

// Clone returns a copy that may be changed. Verifiers, the limits of quotas, declarations and
// protections must be replaced as a whole.
func (p *Policy) Clone() *Policy {
	clone := *p
	clone.Users = cloneMap(p.Users)
	clone.Settings = cloneNested(p.Settings)
	clone.Subscriptions = cloneNested(p.Subscriptions)
	clone.Groups = cloneNested(p.Groups)
	clone.Mirrors = cloneMirrors(p.Mirrors)
	clone.Rules = slices.Clone(p.Rules)
	clone.Quotas = slices.Clone(p.Quotas)
	clone.RevokedCertificates = append([]string(nil), p.RevokedCertificates...) // nil if empty, as after Decode
	clone.Declared = cloneMap(p.Declared)
	return &clone
}

// cloneMap never returns nil.
func cloneMap[V any](m map[string]V) map[string]V {
	if m == nil {
		return map[string]V{}
	}
	return maps.Clone(m)
}

// cloneNested copies both levels. The result is never nil.
func cloneNested[V any](nested map[string]map[string]V) map[string]map[string]V {
	clone := make(map[string]map[string]V, len(nested))
	for key, inner := range nested {
		clone[key] = maps.Clone(inner)
	}
	return clone
}

// Verifier implements auth.Verifiers.
func (p *Policy) Verifier(user, mechanism string) (auth.Verifier, bool) {
	if v := p.Users[user][mechanism]; v != nil {
		return *v, true
	}
	return auth.Verifier{}, false
}
