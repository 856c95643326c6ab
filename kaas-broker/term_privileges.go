package broker

import (
	"slices"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// IsPrivileged reports whether the object of this name would gain access to the cluster resource by
// authenticating as a principal: it is a super user, or an ACL allows it an operation on the cluster.
// ACLs of the principal that the object already declares do not count. The object has given them, or
// an administrator has given them to it.
func (t *Term) IsPrivileged(name, principal string) bool {
	if slices.Contains(t.broker.rights.options.SuperUsers, principal) {
		return true
	}
	current := t.broker.policies.Current()
	return current.Declared[name].Principal != principal && slices.ContainsFunc(current.Rules, func(r auth.Rule) bool {
		return r.Principal == principal && r.Resource == auth.Cluster && r.Permission == auth.Allow
	})
}

// CertificatePrincipals returns the principals that this broker's listeners map a certificate's
// subject to, such as CN=ada.
func (t *Term) CertificatePrincipals(subject string) []string {
	principals := []string{"User:" + subject}
	for _, l := range t.broker.config.Listeners {
		if l.Names == nil {
			continue
		}
		if name, err := l.Names.Map(subject); err == nil && !slices.Contains(principals, "User:"+name) {
			principals = append(principals, "User:"+name)
		}
	}
	return principals
}
