package api

// DescribeAcls, key 29, v0-v3 (KIP-140, KIP-290).
//
// ACLs are grouped by resource, in the order of their creation. v0 matches only literal patterns.
//
// Deviations:
//   - A filter with code 0 (UNKNOWN) matches nothing, like any other undefined code (Kafka closes
//     the connection).

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func (h *Handlers) describeACLs(ctx context.Context, r *protocol.Request, request *kmsg.DescribeACLsRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.DescribeACLsResponse](request)
	response.Resources = []kmsg.DescribeACLsResponseResource{}
	refused := h.mayRules(r.Conn, auth.Describe)
	response.ErrorCode, response.ErrorMessage = withText(h.refusalOf(ctx, "ACLs", refused))
	if response.ErrorCode != 0 {
		return response, nil
	}
	filter := ruleFilter(&kmsg.DeleteACLsRequestFilter{
		ResourceType: request.ResourceType, ResourceName: request.ResourceName, ResourcePatternType: request.ResourcePatternType,
		Principal: request.Principal, Host: request.Host, Operation: request.Operation, PermissionType: request.PermissionType,
	})
	rows := make(map[protected]int)
	for _, rule := range h.policyIndex.rules(h.Policies.Current().Rules, &filter) {
		if !filter.Matches(rule) {
			continue
		}
		resource := protected{rule.Resource, rule.Name, rule.Pattern}
		at, known := rows[resource]
		if !known {
			at = len(response.Resources)
			rows[resource] = at
			response.Resources = append(response.Resources, resource.row())
		}
		row := kmsg.NewDescribeACLsResponseResourceACL()
		row.Principal, row.Host = rule.Principal, rule.Host
		row.Operation, row.PermissionType = kmsg.ACLOperation(rule.Operation), kmsg.ACLPermissionType(rule.Permission)
		response.Resources[at].ACLs = append(response.Resources[at].ACLs, row)
	}
	return response, nil
}

// protected is what a rule is about.
type protected struct {
	kind    auth.ResourceType
	name    string
	pattern auth.PatternType
}

func (p protected) row() kmsg.DescribeACLsResponseResource {
	row := kmsg.NewDescribeACLsResponseResource()
	row.ResourceType, row.ResourceName, row.ResourcePatternType = kmsg.ACLResourceType(p.kind), p.name, kmsg.ACLResourcePatternType(p.pattern)
	return row
}
