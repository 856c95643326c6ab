package manifest

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// Limits of the CRD of KafkaUser, which Read does not have.
const (
	maxACLEntries        = 1024
	maxACLText           = 1024
	maxRequestPercentage = 1_000_000
)

type userSpec struct {
	Principal      word              `yaml:",omitempty"`
	Authentication map[string]string `yaml:",omitempty"`
	Authorization  authorization     `yaml:",omitempty"`
	Quotas         map[string]any    `yaml:",omitempty"`
}

type authorization struct {
	Type string
	ACLs []aclEntry `yaml:"acls"`
}

// aclEntry is an element of spec.authorization.acls.
type aclEntry struct {
	Resource   aclResource `yaml:",flow"`
	Operations []string    `yaml:",flow"`
	Type       string      `yaml:",omitempty"`
	Host       word        `yaml:",omitempty"`
}

type aclResource struct {
	Type        string
	Name        word   `yaml:",omitempty"`
	PatternType string `yaml:"patternType,omitempty"`
}

// objectName is the user's own name where Kubernetes allows it.
func (u User) objectName() string {
	if name, is := strings.CutPrefix(u.Principal, userPrincipal); is && isObjectName(name) {
		return name
	}
	return kubernetesName(u.Principal)
}

// spec needs rules that pass CheckRule, and quotas that pass FitsUser.
func (u User) spec() userSpec {
	spec := userSpec{Quotas: map[string]any{}}
	if u.Principal != userPrincipal+u.objectName() {
		spec.Principal = word(u.Principal)
	}
	if u.Password {
		spec.Authentication = map[string]string{"type": strings.ToLower(u.Mechanism)}
	}
	if len(u.Rules) > 0 {
		spec.Authorization = authorization{"simple", aclEntries(u.Rules)}
	}
	for key, limit := range u.Quotas {
		known, _ := quotaFieldOf(key)
		spec.Quotas[known.field] = limit
		if known.whole {
			spec.Quotas[known.field] = int64(limit)
		}
	}
	return spec
}

// aclEntries joins the rules that differ only in their operation, and keeps their order.
func aclEntries(rules []auth.Rule) []aclEntry {
	var entries []aclEntry
	positions := map[auth.Rule]int{}
	for _, rule := range rules {
		resource, operation := ruleNames(rule)
		rule.Operation = auth.AnyOperation
		if _, found := positions[rule]; !found {
			positions[rule] = len(entries)
			entries = append(entries, newACLEntry(resource, rule))
		}
		entry := &entries[positions[rule]]
		entry.Operations = append(entry.Operations, operation)
	}
	return entries
}

func newACLEntry(resource string, rule auth.Rule) aclEntry {
	entry := aclEntry{Resource: aclResource{Type: resource}}
	if rule.Resource != auth.Cluster {
		entry.Resource.Name = word(rule.Name)
	}
	if rule.Pattern == auth.Prefixed {
		entry.Resource.PatternType = "prefix"
	}
	if rule.Permission == auth.Deny {
		entry.Type = "deny"
	}
	if rule.Host != auth.Wildcard {
		entry.Host = word(rule.Host)
	}
	return entry
}

// ruleNames spells a rule's resource type and operation. Each is empty if manifests do not have it.
func ruleNames(rule auth.Rule) (resource, operation string) {
	wanted := strings.ReplaceAll(rule.Operation.String(), "_", "")
	for _, known := range resourceTypes {
		if known.resource != rule.Resource {
			continue
		}
		if i := slices.IndexFunc(known.operations, func(name string) bool { return strings.EqualFold(name, wanted) }); i >= 0 {
			return known.name, known.operations[i]
		}
		return known.name, ""
	}
	return "", ""
}

// CheckRule says why a KafkaUser cannot hold a rule. No request to kaas matches such a rule.
func CheckRule(rule auth.Rule) error {
	kind, name, _ := strings.Cut(rule.Principal, ":")
	switch resource, operation := ruleNames(rule); {
	case resource == "":
		return errors.New("a KafkaUser has no such type of resource")
	case operation == "":
		return errors.New("a KafkaUser has no such operation for this type of resource")
	case !isHost(rule.Host):
		return errors.New("its host is no IP address")
	case kind == "" || name == "":
		return errors.New("its principal is not TYPE:NAME")
	default:
		return nil
	}
}

// FitsUser reports whether the KafkaUser of this name can hold these quotas. Settings hold all others.
func FitsUser(name string, limits map[string]float64) bool {
	for key, limit := range limits {
		known, found := quotaFieldOf(key)
		if !found || known.whole && (limit != math.Trunc(limit) || limit >= math.MaxInt64) {
			return false
		}
	}
	return name != auth.Wildcard && limits[auth.RequestPercentage] <= maxRequestPercentage
}

// excess names what the CRD would refuse, or is empty.
func (s userSpec) excess() string {
	acls := s.Authorization.ACLs
	switch {
	case len(acls) > maxACLEntries:
		return fmt.Sprintf("more than %d entries in acls", maxACLEntries)
	case len(s.Principal) > maxACLText || slices.ContainsFunc(acls, func(e aclEntry) bool { return len(e.Resource.Name) > maxACLText }):
		return fmt.Sprintf("a name of more than %d characters", maxACLText)
	default:
		return ""
	}
}
