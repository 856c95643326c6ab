package access

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// CheckCopyable is CheckACL for an ACL of another cluster. It also refuses a DENY that would be stored
// but match no client, as for a vendor's role.
func CheckCopyable(rule auth.Rule) error {
	err := CheckACL(rule)
	if kind, _, _ := strings.Cut(rule.Principal, ":"); err == nil && rule.Permission == auth.Deny && kind != "User" && kind != "Group" {
		return fmt.Errorf("kaas has no principals of the type %q, so it would deny nothing", kind)
	}
	return err
}

// Overlaps reports whether a request may match both ACLs. What kaas cannot interpret may match all.
func Overlaps(deny, allow auth.Rule) bool {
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
