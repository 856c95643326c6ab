package users

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

const restrictedBy = "users.allowClusterAccess is false in the chart"

// forbiddenPrincipal says why a user may not have the principal that it asks for; empty if it may.
func (r *reconciler) forbiddenPrincipal(name string, spec *v1alpha1.KafkaUserSpec) string {
	if !r.options.Restricted {
		return ""
	}
	term := r.term.cluster
	byDefault := "User:" + name
	if spec.Authentication != nil && !spec.Authentication.HasPassword() {
		byDefault = "User:CN=" + name
	}
	principals := []string{cmp.Or(spec.Principal, byDefault)}
	// An issued certificate has the resource's name, whatever spec.principal says.
	if spec.Authentication != nil && spec.Authentication.Type == v1alpha1.AuthenticationTLS {
		principals = append(principals, term.CertificatePrincipals(certificateSubject(name))...)
	}
	for _, principal := range principals {
		if term.IsPrivileged(name, principal) {
			return fmt.Sprintf("%s is a super user or has ACLs on the cluster, and %s: choose another name. "+
				"Nothing of this KafkaUser is applied", principal, restrictedBy)
		}
	}
	return ""
}

// dropClusterACLs removes the ACLs that a restricted user may not have, and says so; empty if there
// are none. Refusing the whole spec instead would leave in force what it granted before.
func (r *reconciler) dropClusterACLs(spec *v1alpha1.KafkaUserSpec) string {
	if !r.options.Restricted || spec.Authorization == nil {
		return ""
	}
	forbidden := func(acl v1alpha1.ACLRule) bool { return acl.Resource.Type == "cluster" && acl.Type != "deny" }
	first := slices.IndexFunc(spec.Authorization.ACLs, forbidden)
	if first < 0 {
		return ""
	}
	spec.Authorization.ACLs = slices.DeleteFunc(spec.Authorization.ACLs, forbidden)
	return fmt.Sprintf("spec.authorization.acls[%d] allows operations on the cluster, and %s: remove all such ACLs. "+
		"The rest of this KafkaUser is applied", first, restrictedBy)
}
