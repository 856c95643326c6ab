package users

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// declare applies a resource, and writes the outcome to its status.
func (r *reconciler) declare(ctx context.Context, o *v1alpha1.KafkaUser) error {
	spec := &o.DeepCopy().Spec
	_, verdict := r.term.confine(o) // r.term leaves out the forbidden parts when it stores the user
	why := verdict.Message
	if !verdict.Refused {
		why = r.forbiddenPrincipal(o.Name, spec)
	}
	if why != "" {
		r.queue.AddAfter(o.Name, refusedBackoff)
		if err := r.undeclare(ctx, o.Name); err != nil {
			return err
		}
		became := forbidden(why)
		became.nameless, became.reason = true, cmp.Or(verdict.Reason, became.reason)
		return r.show(ctx, o, became)
	}
	dropped := cmp.Or(verdict.Message, r.dropClusterACLs(spec))
	if err := r.revokeCertificate(ctx, o.Name, spec); err != nil {
		return err
	}
	// ACLs and quotas do not wait for the password.
	password, passwordErr := r.newPassword(ctx, o)
	principal, err := r.declareSpec(ctx, spec, declare.DeclaredUser{
		Name: o.Name, UID: string(o.UID), Password: password, RevokePassword: isRevoked(o) || r.withholds(spec),
	})
	if err == nil {
		err = r.acceptCertificate(ctx, o.Name, spec)
	}
	if err == nil && r.lacksPassword(o) {
		err = cmp.Or(passwordErr, errNoCredential)
	}
	switch {
	case errors.Is(err, declare.ErrRefused):
		r.queue.AddAfter(o.Name, refusedBackoff)
		became := refused(declare.ReasonOf(err))
		revokePassword := isRevoked(o) || !o.Spec.Authentication.HasPassword()
		return errors.Join(r.keepFormer(ctx, o, password, revokePassword), r.show(ctx, o, became))
	case err == nil && r.lacksEnforcement(o):
		return r.show(ctx, o, r.unenforced(o, principal))
	case err == nil && dropped != "":
		became := forbidden(dropped)
		became.principal = principal
		return r.show(ctx, o, became)
	case err == nil:
		return r.showApplied(ctx, o, principal)
	case ctx.Err() == nil && r.queue.NumRequeues(o.Name) >= loggedAttempt:
		return errors.Join(err, r.show(ctx, o, delayed(err)))
	}
	return err
}

// declareSpec declares a user with a spec, which it changes. The cluster stores the spec, and earlier
// releases know only the list of operations.
func (r *reconciler) declareSpec(ctx context.Context, spec *v1alpha1.KafkaUserSpec, d declare.DeclaredUser) (principal string, err error) {
	if spec.Authorization != nil {
		for i := range spec.Authorization.ACLs {
			acl := &spec.Authorization.ACLs[i]
			acl.Operations, acl.Operation = acl.AllOperations(), ""
		}
	}
	if d.Spec, err = json.Marshal(spec); err != nil {
		return "", fmt.Errorf("read spec: %w", err)
	}
	return r.term.DeclareUser(ctx, d)
}

// pause leaves a user as it was declared last.
func (r *reconciler) pause(ctx context.Context, o *v1alpha1.KafkaUser) error {
	if err := r.keepFormer(ctx, o, nil, false); err != nil {
		return err
	}
	return r.show(ctx, o, paused())
}

// keepFormer maintains the declaration that stays in force while a resource is paused or refused. It
// revokes that of a deleted resource of the same name, replaces or revokes the password, and applies
// the options and the lack of an authorizer, which may be newer than the declaration.
func (r *reconciler) keepFormer(ctx context.Context, o *v1alpha1.KafkaUser, password *auth.Credential, revokePassword bool) error {
	former, known := r.term.DeclaredUser(o.Name)
	if !known {
		return nil
	}
	var spec v1alpha1.KafkaUserSpec
	if err := json.Unmarshal(former.Spec, &spec); err != nil {
		return fmt.Errorf("read the former spec: %w", err)
	}
	if err := r.revokeCertificate(ctx, o.Name, &spec); err != nil {
		return err
	}
	if r.withholds(&spec) {
		password, revokePassword = nil, true
	}
	switch {
	case former.UID != string(o.UID), r.forbiddenPrincipal(o.Name, &spec) != "":
		return r.undeclare(ctx, o.Name)
	case r.dropClusterACLs(&spec) != "", password != nil, revokePassword:
		former.Password, former.RevokePassword = password, revokePassword
		_, err := r.declareSpec(ctx, &spec, former)
		return err
	}
	return nil
}
