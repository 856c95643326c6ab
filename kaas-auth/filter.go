package auth

import "strings"

// Filter chooses rules: what DescribeAcls and DeleteAcls send (KIP-140, KIP-290). The zero Filter
// matches no rule; AnyRule returns one that matches all.
type Filter struct {
	Resource ResourceType // or AnyResource
	Name     *string      // nil: any
	// Pattern is Literal or Prefixed for rules of that type with this very name, AnyPattern for both,
	// or Match for every rule that holds for a resource of this name.
	Pattern    PatternType
	Principal  *string    // nil: any; WildcardPrincipal finds only its own rules
	Host       *string    // nil: any; Wildcard finds only its own rules
	Operation  Operation  // or AnyOperation; All finds only its own rules
	Permission Permission // or AnyPermission
}

// AnyRule returns the filter that matches every rule.
func AnyRule() Filter {
	return Filter{Resource: AnyResource, Pattern: AnyPattern, Operation: AnyOperation, Permission: AnyPermission}
}

// Matches reports whether the filter chooses the rule.
func (f Filter) Matches(r Rule) bool {
	return (f.Resource == AnyResource || f.Resource == r.Resource) &&
		f.matchesName(&r) &&
		(f.Principal == nil || *f.Principal == r.Principal) &&
		(f.Host == nil || *f.Host == r.Host) &&
		(f.Operation == AnyOperation || f.Operation == r.Operation) &&
		(f.Permission == AnyPermission || f.Permission == r.Permission)
}

func (f *Filter) matchesName(r *Rule) bool {
	switch f.Pattern {
	case AnyPattern, r.Pattern:
		return f.Name == nil || *f.Name == r.Name
	case Match:
		return f.Name == nil || r.covers(*f.Name)
	default:
		return false
	}
}

// covers reports whether the rule holds for a resource of its type with this name.
func (r *Rule) covers(name string) bool {
	if r.Pattern == Prefixed {
		return strings.HasPrefix(name, r.Name)
	}
	return r.Name == name || r.Name == Wildcard
}
