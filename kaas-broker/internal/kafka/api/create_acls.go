package api

// CreateAcls, key 30, v0-v3 (KIP-140, KIP-290).
//
// All valid ACLs of a request are stored as one change. Creating an existing ACL succeeds and
// changes nothing. The resource need not exist.
//
// Deviations:
//   - The operation ANY or the pattern type MATCH gets INVALID_REQUEST for that entry (Kafka:
//     UNKNOWN_SERVER_ERROR for all entries).
//   - A host that is neither an IP address nor a network is refused (Kafka creates an ACL that
//     matches no client).
//   - A change that is stored, but that a broker has not confirmed, gets REQUEST_TIMED_OUT with a
//     message that names the broker (Kafka: success).

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func (h *Handlers) createACLs(ctx context.Context, r *protocol.Request, request *kmsg.CreateACLsRequest) (kmsg.Response, error) {
	refused := h.mayRules(r.Conn, auth.Alter)
	errs := make([]error, len(request.Creations))
	var rules []auth.Rule
	for i := range request.Creations {
		rule := wantedRule(&request.Creations[i])
		errs[i] = cmp.Or(refused, checkRule(rule))
		if errs[i] == nil {
			rules = append(rules, rule)
		}
	}
	failed := h.addRules(ctx, rules)
	if i := slices.IndexFunc(rules, func(r auth.Rule) bool { return r.Warning() != "" }); i >= 0 && failed == nil {
		// Kafka's clients show no message of a success.
		h.Logger.Warn().Ctx(ctx).Str("warning", fmt.Sprintf("%.600s", rules[i].Warning())).Msg("a new ACL probably has no effect")
	}
	response := responseTo[*kmsg.CreateACLsResponse](request)
	response.Results = make([]kmsg.CreateACLsResponseResult, len(errs))
	for i, err := range errs {
		row := &response.Results[i]
		row.Default()
		row.ErrorCode, row.ErrorMessage = withText(h.refusalOf(ctx, "new ACL", cmp.Or(err, failed)))
	}
	return response, ctx.Err()
}

func wantedRule(wanted *kmsg.CreateACLsRequestCreation) auth.Rule {
	return auth.Rule{
		Resource: auth.ResourceType(wanted.ResourceType), Name: wanted.ResourceName, Pattern: auth.PatternType(wanted.ResourcePatternType),
		Principal: wanted.Principal, Host: wanted.Host,
		Operation: auth.Operation(wanted.Operation), Permission: auth.Permission(wanted.PermissionType),
	}
}

func (h *Handlers) addRules(ctx context.Context, rules []auth.Rule) error {
	if len(rules) == 0 {
		return nil
	}
	return h.changePolicy(ctx, func(next *policy.Policy) error {
		missing := make(map[auth.Rule]bool, len(rules))
		for _, rule := range rules {
			missing[rule] = true
		}
		for _, rule := range next.Rules {
			delete(missing, rule)
		}
		for _, rule := range rules {
			if missing[rule] {
				next.Rules = append(next.Rules, rule)
				delete(missing, rule)
			}
		}
		return nil
	})
}
