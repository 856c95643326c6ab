package users

import (
	"fmt"
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// maxACLWarnings keeps a condition's message within what the API server accepts.
const maxACLWarnings = 3

// aclWarning names ACLs that probably do not match what they are meant to; empty if there are none.
func aclWarning(o *v1alpha1.KafkaUser) string {
	if o.Spec.Authorization == nil {
		return ""
	}
	var texts []string
	for i, acl := range o.Spec.Authorization.ACLs {
		rule := auth.Rule{Principal: o.Spec.Principal, Name: acl.Resource.Name, Pattern: auth.Literal, Permission: auth.Allow}
		if rule.Resource.UnmarshalText([]byte(acl.Resource.Type)) != nil {
			continue // the declaration is refused for that
		}
		if acl.Resource.PatternType == "prefix" {
			rule.Pattern = auth.Prefixed
		}
		if acl.Type == "deny" {
			rule.Permission = auth.Deny
		}
		if warning := rule.Warning(); warning != "" {
			texts = append(texts, fmt.Sprintf("spec.authorization.acls[%d]: %.600s.", i, warning))
		}
	}
	if more := len(texts) - maxACLWarnings; more > 0 {
		texts = append(texts[:maxACLWarnings], fmt.Sprintf("There are %d more such ACLs.", more))
	}
	return strings.Join(texts, " ")
}
