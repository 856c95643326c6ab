package api

// DeleteAcls, key 31, v0-v3 (KIP-140, KIP-290).
//
// Each filter returns the ACLs that it matched, and all are deleted in one change. v0 matches only
// literal patterns.
//
// Deviations:
//   - One request lists at most 100,000 ACLs (Kafka: 10,000).
//   - A change that is stored, but that a broker has not confirmed, gets REQUEST_TIMED_OUT with a
//     message that names the broker (Kafka: success).

import (
	"cmp"
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// mostDeleted bounds the answer: each of many filters may match every rule.
const mostDeleted = 100_000

// maxScans is how many filters compare all ACLs. For more of them, building an index is cheaper.
const maxScans = 4

// ruleDeletion is one filter of a request, and what it matches.
type ruleDeletion struct {
	filter  auth.Filter
	matches []auth.Rule
	err     error
}

func (h *Handlers) deleteACLs(ctx context.Context, r *protocol.Request, request *kmsg.DeleteACLsRequest) (kmsg.Response, error) {
	refused := h.mayRules(r.Conn, auth.Alter)
	deletions := make([]ruleDeletion, len(request.Filters))
	for i := range deletions {
		filter := ruleFilter(&request.Filters[i])
		deletions[i] = ruleDeletion{filter: filter, err: cmp.Or(refused, checkFilter(filter))}
	}
	failed := refused
	if refused == nil {
		failed = h.removeRules(ctx, deletions)
	}
	response := responseTo[*kmsg.DeleteACLsResponse](request)
	response.Results = make([]kmsg.DeleteACLsResponseResult, len(deletions))
	for i, deletion := range deletions {
		row := &response.Results[i]
		row.Default()
		row.MatchingACLs = []kmsg.DeleteACLsResponseResultMatchingACL{}
		err := cmp.Or(deletion.err, failed)
		row.ErrorCode, row.ErrorMessage = h.refusalOf(ctx, "deletion of ACLs", err)
		if err == nil {
			row.MatchingACLs = deletedRules(deletion.matches)
		}
	}
	return response, ctx.Err()
}

func (h *Handlers) removeRules(ctx context.Context, deletions []ruleDeletion) error {
	return h.changePolicy(ctx, func(next *policy.Policy) error {
		gone := map[auth.Rule]bool{}
		listed := 0
		var index policyIndex // of this draft, whose memory the next one uses again
		for i := range deletions {
			d := &deletions[i]
			if d.err != nil {
				continue
			}
			if err := ctx.Err(); err != nil {
				return err
			}
			candidates := next.Rules
			if len(deletions) > maxScans {
				candidates = index.rules(next.Rules, &d.filter)
			}
			d.matches = nil
			for _, rule := range candidates {
				if !d.filter.Matches(rule) {
					continue
				}
				listed++
				if listed > mostDeleted {
					return refuse(kerr.InvalidRequest, "the filters match more than %d ACLs together; delete them in several requests", mostDeleted)
				}
				gone[rule] = true
				d.matches = append(d.matches, rule)
			}
		}
		next.Rules = slices.DeleteFunc(next.Rules, func(rule auth.Rule) bool { return gone[rule] })
		return nil
	})
}

func deletedRules(rules []auth.Rule) []kmsg.DeleteACLsResponseResultMatchingACL {
	rows := make([]kmsg.DeleteACLsResponseResultMatchingACL, len(rules))
	for i, rule := range rules {
		row := &rows[i]
		row.Default()
		row.ResourceType, row.ResourceName, row.ResourcePatternType = kmsg.ACLResourceType(rule.Resource), rule.Name, kmsg.ACLResourcePatternType(rule.Pattern)
		row.Principal, row.Host = rule.Principal, rule.Host
		row.Operation, row.PermissionType = kmsg.ACLOperation(rule.Operation), kmsg.ACLPermissionType(rule.Permission)
	}
	return rows
}
