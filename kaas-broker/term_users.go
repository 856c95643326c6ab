package broker

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

func (t *declaredTerm) DeclaredUsers() []string { return t.users.Names() }

func (t *declaredTerm) DeclaredUser(name string) (d declare.DeclaredUser, known bool) {
	return t.users.Get(name)
}

func (t *declaredTerm) PasswordRevision(name string) string { return t.users.PasswordRevision(name) }

func (t *declaredTerm) DeclareUser(ctx context.Context, d declare.DeclaredUser) (principal string, err error) {
	return t.users.Declare(ctx, d)
}

func (t *declaredTerm) UndeclareUser(ctx context.Context, name string) error {
	return t.users.Undeclare(ctx, name)
}

func (t *declaredTerm) EnforcesACLs() bool { return t.term.Config.Authorization.Enabled }

func (t *declaredTerm) IsPrivileged(name, principal string) bool {
	return t.users.IsPrivileged(name, principal)
}

func (t *declaredTerm) CertificatePrincipals(subject string) []string {
	return t.users.CertificatePrincipals(subject)
}

func (t *declaredTerm) SetCertificateRevoked(ctx context.Context, name, subject string, revoked bool) error {
	return t.users.SetCertificateRevoked(ctx, name, subject, revoked)
}
