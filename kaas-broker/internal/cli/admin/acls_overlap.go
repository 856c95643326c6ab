package admin

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/users"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/access"
)

// addACLs plans the ACLs that only the source has. It withholds each ALLOW that an uncopied DENY
// may limit, so that the copy grants nothing that the source denies. here is sorted.
func (p *ACLCopy) addACLs(theirs, here []auth.Rule) {
	name := func(rule auth.Rule) string { return rule.Principal + " " + users.Text(rule) }
	var valid, denials []auth.Rule
	for _, rule := range theirs {
		err := checkCopyable(rule)
		if err == nil {
			valid = append(valid, rule)
			continue
		}
		if p.Skipped = append(p.Skipped, Skipped{name(rule), err.Error()}); rule.Permission != auth.Allow {
			denials = append(denials, rule)
		}
	}
	denialOf := func(rule auth.Rule) int {
		return slices.IndexFunc(denials, func(deny auth.Rule) bool { return rule.Permission == auth.Allow && overlaps(deny, rule) })
	}
	for _, rule := range valid {
		if _, exists := slices.BinarySearchFunc(here, rule, compareRules); exists {
			continue
		}
		if i := denialOf(rule); i >= 0 {
			p.Skipped = append(p.Skipped, Skipped{name(rule), fmt.Sprintf("withheld, because it overlaps the uncopied %q", name(denials[i]))})
		} else {
			p.ACLs = append(p.ACLs, rule)
		}
	}
	for _, rule := range here {
		if i := denialOf(rule); i >= 0 {
			p.Warnings = append(p.Warnings, fmt.Sprintf("%q exists here, and overlaps the uncopied %q", name(rule), name(denials[i])))
		}
	}
}

// checkCopyable also refuses a DENY that would be stored but match no client, as for a vendor's role.
func checkCopyable(rule auth.Rule) error {
	err := access.CheckACL(rule)
	if kind, _, _ := strings.Cut(rule.Principal, ":"); err == nil && rule.Permission == auth.Deny && kind != "User" && kind != "Group" {
		return fmt.Errorf("kaas has no principals of the type %q, so it would deny nothing", kind)
	}
	return err
}

// overlaps reports whether a request may match both ACLs. What kaas cannot interpret may match all.
func overlaps(deny, allow auth.Rule) bool {
	isOneUser := func(principal string) bool {
		return strings.HasPrefix(principal, "User:") && principal != auth.WildcardPrincipal
	}
	return deny.Resource == allow.Resource && (deny.Resource == auth.Cluster || coversName(deny, allow.Name) || coversName(allow, deny.Name)) &&
		(deny.Principal == allow.Principal || !isOneUser(deny.Principal) || !isOneUser(allow.Principal)) &&
		hostsOverlap(deny.Host, allow.Host) && operationsOverlap(deny.Operation, allow.Operation)
}

func coversName(rule auth.Rule, name string) bool {
	switch rule.Pattern {
	case auth.Literal:
		return rule.Name == name || rule.Name == auth.Wildcard
	case auth.Prefixed:
		return strings.HasPrefix(name, rule.Name)
	default:
		return true
	}
}

func hostsOverlap(a, b string) bool {
	network := func(host string) netip.Prefix {
		if address, err := netip.ParseAddr(host); err == nil {
			return netip.PrefixFrom(address.Unmap(), address.Unmap().BitLen())
		}
		prefix, _ := netip.ParsePrefix(host) // invalid for a name or the wildcard
		return prefix
	}
	first, second := network(a), network(b)
	return !first.IsValid() || !second.IsValid() || first.Overlaps(second)
}

// operationsOverlap includes the operations that an ALLOW implies. A DENY implies none.
func operationsOverlap(denied, allowed auth.Operation) bool {
	return denied == allowed || denied <= auth.All || allowed == auth.All ||
		denied == auth.Describe && slices.Contains([]auth.Operation{auth.Read, auth.Write, auth.Delete, auth.Alter}, allowed) ||
		denied == auth.DescribeConfigs && allowed == auth.AlterConfigs
}
