package api

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/access"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// mayRules returns the error for a client that may not do operation on the rules, and for a broker
// that goes by none.
func (h *Handlers) mayRules(conn *protocol.Conn, operation auth.Operation) error {
	if !h.mayCluster(conn, operation) {
		return kerr.ClusterAuthorizationFailed
	}
	if _, allowsAll := h.Authorizer.(allowAll); allowsAll {
		return refuse(kerr.SecurityDisabled, "No Authorizer is configured.")
	}
	return nil
}

// ruleFilter reads a filter. That of a request without patterns (v0) is for literal ones. With a
// code that does not exist it matches nothing.
func ruleFilter(wanted *kmsg.DeleteACLsRequestFilter) auth.Filter {
	return auth.Filter{
		Resource: auth.ResourceType(wanted.ResourceType), Name: wanted.ResourceName, Pattern: auth.PatternType(wanted.ResourcePatternType),
		Principal: wanted.Principal, Host: wanted.Host,
		Operation: auth.Operation(wanted.Operation), Permission: auth.Permission(wanted.PermissionType),
	}
}

// checkFilter refuses codes that do not exist.
func checkFilter(filter auth.Filter) error {
	switch {
	case !among(filter.Resource, auth.AnyResource, auth.User), !among(filter.Pattern, auth.AnyPattern, auth.Prefixed):
		return refuse(kerr.InvalidRequest, "Unknown patternFilter.")
	case !among(filter.Operation, auth.AnyOperation, auth.DescribeTokens), !among(filter.Permission, auth.AnyPermission, auth.Allow):
		return refuse(kerr.InvalidRequest, "Unknown entryFilter.")
	default:
		return nil
	}
}

// withText adds to a result what Kafka sends as the message of a success: an empty text, not null.
func withText(code int16, message *string) (int16, *string) {
	if message == nil {
		message = new("")
	}
	return code, message
}

func checkRule(rule auth.Rule) error {
	if err := access.CheckACL(rule); err != nil {
		return refuse(kerr.InvalidRequest, "%v", err)
	}
	return nil
}

func among[T ~int8](value, first, last T) bool { return first <= value && value <= last }
