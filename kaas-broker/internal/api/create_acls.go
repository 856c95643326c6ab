package api

// CreateAcls, key 30, v0-v3 (KIP-140, KIP-290).
//
// All good rules of a request are one change; those that are there already succeed and change
// nothing. Any resource may be named, existing or not.
//
// Deviations: what Kafka answers with UNKNOWN_SERVER_ERROR for all rows (the operation ANY, the
// pattern MATCH) is INVALID_REQUEST for its own. A host that is neither an address nor a network is
// refused; in Kafka the rule is made, and matches nobody.
// A change that is stored, but that some broker has not confirmed, is answered with
// REQUEST_TIMED_OUT and a message that names the broker (Kafka: success).

import (
	"cmp"
	"context"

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
		if errs[i] = cmp.Or(refused, checkRule(rule)); errs[i] == nil {
			rules = append(rules, rule)
		}
	}
	failed := h.addRules(ctx, rules)
	response := responseTo[*kmsg.CreateACLsResponse](request)
	response.Results = make([]kmsg.CreateACLsResponseResult, len(errs))
	for i, err := range errs {
		row := &response.Results[i]
		row.Default()
		row.ErrorCode, row.ErrorMessage = withText(h.refusalOf(ctx, "new rule", cmp.Or(err, failed)))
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
