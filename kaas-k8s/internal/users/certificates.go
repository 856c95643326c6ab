package users

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// certificateSubject is that of the certificates which the operator issues for a user.
func certificateSubject(name string) string { return "CN=" + name }

// isIssued reports whether a user has a certificate from the operator that the brokers can revoke. A
// team's are left out: its users need ACLs, and their revocations would grow without a limit.
func (r *reconciler) isIssued(spec *v1alpha1.KafkaUserSpec) bool {
	a := spec.Authentication
	return r.options.Operator && r.team == nil && a != nil && a.Type == v1alpha1.AuthenticationTLS && a.CertificateRef == nil
}

// acceptsCertificate reports whether a spec lets the certificates of its name authenticate. spec is nil
// for a deleted user.
func (r *reconciler) acceptsCertificate(name string, spec *v1alpha1.KafkaUserSpec) bool {
	switch {
	case spec == nil || r.withholds(spec):
		return false
	case r.isIssued(spec):
		return true
	case spec.Principal != "":
		return spec.Principal == "User:"+certificateSubject(name)
	}
	return spec.Authentication != nil && !spec.Authentication.HasPassword()
}

// revokeCertificate revokes an issued certificate that the next spec does not accept. It comes before
// the declaration changes, because only the former spec tells that a certificate was issued.
func (r *reconciler) revokeCertificate(ctx context.Context, name string, next *v1alpha1.KafkaUserSpec) error {
	former, known := r.term.DeclaredUser(name)
	if !known || r.acceptsCertificate(name, next) {
		return nil
	}
	var spec v1alpha1.KafkaUserSpec
	if err := json.Unmarshal(former.Spec, &spec); err != nil {
		return fmt.Errorf("read the former spec: %w", err)
	}
	if !r.isIssued(&spec) {
		return nil
	}
	return r.term.cluster.SetCertificateRevoked(ctx, name, certificateSubject(name), true)
}

// acceptCertificate ends a revocation. It comes after the declaration, whose ACLs must hold first.
func (r *reconciler) acceptCertificate(ctx context.Context, name string, spec *v1alpha1.KafkaUserSpec) error {
	if !r.acceptsCertificate(name, spec) {
		return nil
	}
	return r.term.cluster.SetCertificateRevoked(ctx, name, certificateSubject(name), false)
}
