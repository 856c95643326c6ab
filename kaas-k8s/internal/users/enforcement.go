package users

import (
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

const enforcementAdvice = "Set authorization.type=simple in the chart, or remove spec.authorization"

// lacksEnforcement reports whether a user could do more than it declares. Its ACLs are stored all the
// same, so that they hold on the first broker that restarts with an authorizer.
func (r *reconciler) lacksEnforcement(o *v1alpha1.KafkaUser) bool {
	return o.Spec.Authorization != nil && !r.term.EnforcesACLs()
}

// withholds reports whether the operator's credentials for a user must not work, because they would
// allow everything. The cluster then has no password for it and refuses its certificate, until ACLs
// are enforced.
func (r *reconciler) withholds(spec *v1alpha1.KafkaUserSpec) bool {
	issued := r.options.Operator && spec.Authentication.NeedsOperator() && spec.Authentication.CertificateRef == nil
	return issued && spec.Authorization != nil && !r.term.EnforcesACLs() && !r.options.AllowUnenforced
}

func (r *reconciler) unenforced(o *v1alpha1.KafkaUser, principal string) outcome {
	var effect string
	switch {
	case !r.withholds(&o.Spec):
		effect = "this user may do everything with the credentials that it has"
	case o.Spec.Authentication.HasPassword():
		effect = "this user has no valid password"
	default:
		effect = "this user has no valid certificate"
	}
	return outcome{
		ready: metav1.ConditionFalse, reason: v1alpha1.ReasonACLsNotEnforced, principal: principal,
		message: fmt.Sprintf("the brokers enforce no ACLs, so spec.authorization has no effect, and %s. %s", effect, enforcementAdvice),
	}
}

// checkEnforcement reports the users of this namespace whose ACLs have no effect.
func (r *reconciler) checkEnforcement() []declare.Problem {
	var names []string
	for _, name := range r.term.DeclaredUsers() {
		if o, _, _ := r.view.find(name); o != nil && r.lacksEnforcement(o) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	who := "the KafkaUser " + names[0]
	if len(names) > 1 {
		who += fmt.Sprintf(" and %d more", len(names)-1)
	}
	return []declare.Problem{{Kind: declare.ACLsNotEnforced, Message: fmt.Sprintf(
		"the brokers enforce no ACLs, so those of %s have no effect, and every client may do everything. %s", who, enforcementAdvice)}}
}
