package auth

import (
	"cmp"
	"iter"
	"maps"
	"slices"
)

// RulesOptions is what holds beside the rules.
type RulesOptions struct {
	// SuperUsers are the principals, groups among them, that may do everything whatever the rules
	// say (Kafka's super.users).
	SuperUsers []string
	// AllowUnruled lets every principal use a resource that no ACL matches (Kafka's
	// allow.everyone.if.no.acl.found). Without a rule for the cluster every principal may then
	// delete every topic.
	AllowUnruled bool
}

// Rules decides by a set of rules, as Kafka's StandardAuthorizer does. It never changes: other
// rules are other Rules.
//
// A rule allows or denies one operation or all of them. A resource that no rule allows is refused.
// Who is allowed to read, write, delete or alter something may describe it, too, and who may alter
// its configuration may describe that; denying these does not deny describing. What any rule denies
// is denied, whatever others allow, except to super users.
type Rules struct {
	grantees     map[string]*grantee
	anyPrincipal *grantee
	ruled        *grantee // has a right on all that any rule holds for; nil unless AllowUnruled
}

var _ Authorizer = (*Rules)(nil)

// NewRules indexes rules. It keeps none of what it is given.
func NewRules(rules []Rule, o RulesOptions) *Rules {
	r := &Rules{grantees: map[string]*grantee{}}
	for _, principal := range o.SuperUsers {
		r.grantee(principal).super = true
	}
	r.index(rules, func(string) bool { return true })
	if o.AllowUnruled {
		r.ruled = ruledBy(rules)
	}
	return r
}

// Replace returns the Rules of another list, with the same options. before must be the list that r
// was made of. It indexes again only the principals whose rules differ. That is fastest if the remaining
// rules keep their order, and new ones come last.
func (r *Rules) Replace(before, after []Rule) *Rules {
	changed := map[string]bool{}
	unmatched := after
	for i := range before {
		if len(unmatched) > 0 && before[i] == unmatched[0] {
			unmatched = unmatched[1:]
		} else {
			changed[before[i].Principal] = true
		}
	}
	for i := range unmatched {
		changed[unmatched[i].Principal] = true
	}
	next := &Rules{grantees: maps.Clone(r.grantees)}
	for principal := range changed {
		delete(next.grantees, principal)
		if former := r.grantees[principal]; former != nil && former.super {
			next.grantee(principal).super = true
		}
	}
	next.index(after, func(principal string) bool { return changed[principal] })
	if r.ruled != nil {
		next.ruled = ruledBy(after)
	}
	return next
}

// index adds the rules of the selected principals, which must have none yet.
func (r *Rules) index(rules []Rule, selected func(principal string) bool) {
	for rule := range inIndexOrder(rules, selected) {
		r.grantee(rule.Principal).own(rule.Resource).add(rule, accessOf(rule))
	}
	r.anyPrincipal = r.grantees[WildcardPrincipal]
}

func ruledBy(rules []Rule) *grantee {
	ruled := &grantee{}
	for rule := range inIndexOrder(rules, func(string) bool { return true }) {
		ruled.own(rule.Resource).anywhere.add(rule, access{allowed: 1})
	}
	return ruled
}

// inIndexOrder yields the rules of the selected principals, with the prefixed ones in order of their
// names. It leaves out what can only stand in filters.
func inIndexOrder(rules []Rule, selected func(principal string) bool) iter.Seq[*Rule] {
	return func(yield func(*Rule) bool) {
		var prefixed []*Rule
		for i := range rules {
			switch rule := &rules[i]; {
			case rule.Resource < Topic || rule.Resource > User || !selected(rule.Principal):
			case rule.Pattern == Prefixed:
				prefixed = append(prefixed, rule)
			case rule.Pattern == Literal && !yield(rule):
				return
			}
		}
		slices.SortFunc(prefixed, func(a, b *Rule) int { return cmp.Compare(a.Name, b.Name) })
		slices.Values(prefixed)(yield)
	}
}

func (r *Rules) grantee(principal string) *grantee {
	found := r.grantees[principal]
	if found == nil {
		found = &grantee{}
		r.grantees[principal] = found
	}
	return found
}

// Authorize implements Authorizer. It allocates nothing.
func (r *Rules) Authorize(s *Subject, op Operation, on Resource) bool {
	var buffer [scopesOnStack]*names
	all, super := r.about(buffer[:0], s, on.Type)
	if super {
		return true
	}
	var found access
	for _, n := range all {
		found.add(n.access(on.Name))
	}
	wanted := setOf(op)
	switch {
	case found.denied&wanted != 0:
		return false
	case found.allowed&wanted != 0:
		return true
	}
	return r.unruled(on)
}

// AuthorizeAny implements Authorizer. An allow rule counts unless a deny rule covers all that it
// allows: one for every resource of the type, for the same name, or for a prefix of it. That is
// Kafka's rule, in which implied operations do not count; here they do.
func (r *Rules) AuthorizeAny(s *Subject, op Operation, t ResourceType) bool {
	var buffer [scopesOnStack]*names
	all, super := r.about(buffer[:0], s, t)
	if super {
		return true
	}
	wanted := anyOf{all, setOf(op)}
	// Only a rule for all resources holds for one without a name.
	return wanted.allowed() || r.unruled(Resource{Type: t})
}

// unruled reports whether every principal may use the resource because no rule holds for it.
func (r *Rules) unruled(on Resource) bool {
	if r.ruled == nil {
		return false
	}
	s := r.ruled.scope(on.Type)
	return s == nil || s.anywhere.access(on.Name) == access{}
}

// scopesOnStack is how many of them need no allocation: a user's, the wildcard principal's, and
// those of their groups, each with some for the client's address.
const scopesOnStack = 16

// about adds all that holds for the subject on resources of the type, unless it is a super user.
func (r *Rules) about(all []*names, s *Subject, t ResourceType) (_ []*names, super bool) {
	client := s.Addr.Unmap()
	g := r.grantees[s.Principal]
	all = g.scope(t).appendTo(all, client)
	super = g != nil && g.super
	for _, group := range s.Groups {
		g := r.grantees[group]
		all = g.scope(t).appendTo(all, client)
		super = super || g != nil && g.super
	}
	return r.anyPrincipal.scope(t).appendTo(all, client), super
}
