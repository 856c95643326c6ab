package users

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/access"
)

// Rules returns the rules of a principal such as User:ada, or all rules if that is empty.
func Rules(ctx context.Context, cluster kmsg.Requestor, principal string) ([]auth.Rule, error) {
	return RulesOn(ctx, cluster, principal, auth.Resource{Type: auth.AnyResource})
}

// RulesOn returns those of Rules that apply to a resource, by name, prefix or wildcard. An empty name
// stands for all names.
func RulesOn(ctx context.Context, cluster kmsg.Requestor, principal string, on auth.Resource) ([]auth.Rule, error) {
	request := kmsg.NewPtrDescribeACLsRequest()
	request.ResourceType, request.ResourcePatternType = kmsg.ACLResourceType(on.Type), kmsg.ACLResourcePatternTypeAny
	if on.Name != "" {
		request.ResourceName, request.ResourcePatternType = &on.Name, kmsg.ACLResourcePatternTypeMatch
	}
	request.Operation, request.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
	if principal != "" {
		request.Principal = &principal
	}
	response, err := request.RequestWith(ctx, cluster)
	if err == nil {
		err = refusal(response.ErrorCode, response.ErrorMessage)
	}
	if err != nil {
		return nil, fmt.Errorf("describe ACLs: %w", err)
	}
	return access.DescribedACLs(response), nil
}

// AddRules makes rules. Those that exist stay as they are. The first error is returned; other rules
// may have been made.
func AddRules(ctx context.Context, cluster kmsg.Requestor, rules []auth.Rule) error {
	return cmp.Or(AddEachRule(ctx, cluster, rules)...)
}

// AddEachRule is AddRules with the error of each rule.
func AddEachRule(ctx context.Context, cluster kmsg.Requestor, rules []auth.Rule) []error {
	if len(rules) == 0 {
		return nil
	}
	request := kmsg.NewPtrCreateACLsRequest()
	for _, rule := range rules {
		row := kmsg.NewCreateACLsRequestCreation()
		row.ResourceType, row.ResourceName, row.ResourcePatternType = kmsg.ACLResourceType(rule.Resource), rule.Name, kmsg.ACLResourcePatternType(rule.Pattern)
		row.Principal, row.Host, row.Operation, row.PermissionType = rule.Principal, rule.Host, kmsg.ACLOperation(rule.Operation), kmsg.ACLPermissionType(rule.Permission)
		request.Creations = append(request.Creations, row)
	}
	response, err := request.RequestWith(ctx, cluster)
	if err != nil || len(response.Results) != len(rules) {
		return slices.Repeat([]error{fmt.Errorf("create ACLs: %w", cmp.Or(err, errUnanswered))}, len(rules))
	}
	refusals := make([]error, len(rules))
	for i, row := range response.Results {
		if err := refusal(row.ErrorCode, row.ErrorMessage); err != nil {
			refusals[i] = fmt.Errorf("create the ACL %q: %w", Text(rules[i]), err)
		}
	}
	return refusals
}

// RemoveRules deletes exactly these rules. It is no error if one is not there.
func RemoveRules(ctx context.Context, cluster kmsg.Requestor, rules []auth.Rule) error {
	return cmp.Or(RemoveEachRule(ctx, cluster, rules)...)
}

// RemoveEachRule is RemoveRules with the error of each rule.
func RemoveEachRule(ctx context.Context, cluster kmsg.Requestor, rules []auth.Rule) []error {
	if len(rules) == 0 {
		return nil
	}
	request := kmsg.NewPtrDeleteACLsRequest()
	for _, rule := range rules {
		row := kmsg.NewDeleteACLsRequestFilter()
		row.ResourceType, row.ResourceName, row.ResourcePatternType = kmsg.ACLResourceType(rule.Resource), &rule.Name, kmsg.ACLResourcePatternType(rule.Pattern)
		row.Principal, row.Host, row.Operation, row.PermissionType = &rule.Principal, &rule.Host, kmsg.ACLOperation(rule.Operation), kmsg.ACLPermissionType(rule.Permission)
		request.Filters = append(request.Filters, row)
	}
	response, err := request.RequestWith(ctx, cluster)
	if err != nil || len(response.Results) != len(rules) {
		return slices.Repeat([]error{fmt.Errorf("delete ACLs: %w", cmp.Or(err, errUnanswered))}, len(rules))
	}
	refusals := make([]error, len(rules))
	for i, row := range response.Results {
		if err := refusal(row.ErrorCode, row.ErrorMessage); err != nil {
			refusals[i] = fmt.Errorf("delete the ACL %q: %w", Text(rules[i]), err)
		}
	}
	return refusals
}

// Without returns the rules that are not among others.
func Without(rules, others []auth.Rule) []auth.Rule {
	known := make(map[auth.Rule]bool, len(others))
	for _, rule := range others {
		known[rule] = true
	}
	return slices.DeleteFunc(slices.Clone(rules), func(rule auth.Rule) bool { return known[rule] })
}
