package control

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// SetCertificateRevoked revokes the certificates that were issued for a declaration, or accepts them again.
func (u *DeclaredUsers) SetCertificateRevoked(ctx context.Context, name, subject string, revoked bool) error {
	if u.term.Policies.Current().IsCertificateRevoked(subject) == revoked {
		return nil
	}
	err := u.change(ctx, func(next *policy.Policy) error {
		next.SetCertificateRevoked(subject, revoked)
		return nil
	})
	details := "certificate=accepted"
	if revoked {
		details = "certificate=revoked"
	}
	u.logChange(name, "ApplyUser", subject, details, err)
	return err
}
