package user

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/kaas-rs/kaas/kaas-k8s/api/pruning"
	"github.com/kaas-rs/kaas/kaas-k8s/api/teams"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/condition"
	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
)

// Reasons of the condition CredentialsReady, and of its events.
const (
	reasonReady         = "UpToDate"
	reasonRotating      = "Rotating"
	reasonRotated       = "Rotated"
	reasonSecretMissing = "SecretMissing"
	reasonForeignSecret = "ForeignSecret"
	reasonInvalid       = "Invalid"
	reasonFieldsLost    = "FieldsLost"
	reasonFailed        = "ReconcileFailed"

	reasonAddressPending = "AddressPending"
	reasonUntrusted      = "CertificateNotTrusted"
)

// problemRetry is for causes that no watch reports, such as a ResourceQuota.
const problemRetry = time.Minute

// Reconciler manages the credentials of the users in one namespace.
type Reconciler struct {
	owned.Writer
	Reporter condition.Reporter
	// Uncached reads from the API server.
	Uncached  client.Reader
	Namespace string
	// SecretPrefix stands before a user's name in the name of its Secret.
	SecretPrefix string
	// Overlap is how long the previous password works after the new one was published.
	Overlap time.Duration
	// Restricted issues certificates only to users that the brokers have accepted.
	Restricted bool
	// ClientsCASecret and ClusterCASecret hold CAs that an administrator provides. Empty: none.
	ClientsCASecret, ClusterCASecret string
	// Teams have their users in their own namespaces. nil: there are none.
	Teams *teams.Teams
	// Pruning finds the fields that an older CRD drops. May be nil.
	Pruning *pruning.Detector
	// CRDStays reports whether the CRD of KafkaUser outlives the deletions that were seen before the call.
	CRDStays func(context.Context) (bool, error)

	queue     queue          // of this namespace's controller; set before its first pass
	members   []*Reconciler  // the teams' reconcilers; set only in the brokers' namespace
	home      *Reconciler    // the reconciler of the brokers' namespace; set only for a team
	verifiers *teamVerifiers // nil in the brokers' namespace
}

// outcome is the state of a user's credentials.
type outcome struct {
	reason, message string
	secret          string    // empty: the user has none
	revision        string    // of the verifier; empty: there is none
	due             time.Time // when to look again; zero: only after a change

	status metav1.ConditionStatus // empty: True
}

// problemError is a fault that a user has to fix. It becomes a condition.
type problemError struct{ reason, message string }

func (p *problemError) Error() string { return p.message }

func problemf(reason, format string, arguments ...any) error {
	return &problemError{reason, fmt.Sprintf(format, arguments...)}
}

// Reconcile brings one user's Secret and status up to date. A problem leaves the credentials as
// they are, so a mistake in a manifest does not lock the user out. A request without a name checks
// the deletions of all users.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	if request.Name == "" {
		return requeueAt(time.Now().Add(deletionRecheck), r.checkDeletions(ctx))
	}
	result, err := r.reconcileUser(ctx, request)
	if r.verifiers != nil { // also for a user that is paused, has a problem, or is gone
		if sharing := r.shareVerifier(ctx, request.NamespacedName); sharing != nil {
			return reconcile.Result{}, errors.Join(err, sharing)
		}
	}
	return result, err
}

func (r *Reconciler) reconcileUser(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	user := &v1alpha1.KafkaUser{}
	if err := r.Client.Get(ctx, request.NamespacedName, user); err != nil || !user.DeletionTimestamp.IsZero() {
		r.requestDeletionCheck()
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	if v1alpha1.IsPaused(user) {
		return reconcile.Result{}, nil // the brokers show that in the status
	}
	changed := user.DeepCopy()
	status := &changed.Status
	done, err := r.provide(ctx, user)
	if owned.IsStale(err) {
		return requeueAt(time.Time{}, err)
	}
	if errors.Is(err, errWithheld) {
		return reconcile.Result{}, nil // the brokers' approval changes the status
	}
	if errors.Is(err, errFieldsLost) {
		return requeueAt(time.Now().Add(pruning.Recheck), r.keepCredentials(ctx, user))
	}
	if err != nil {
		return requeueAt(time.Now().Add(problemRetry), r.reportFailure(ctx, user, err))
	}
	status.Secret, status.PasswordRevision = done.secret, done.revision
	if !user.Spec.Authentication.NeedsOperator() {
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.ConditionCredentialsReady)
		return requeueAt(done.due, r.Reporter.Report(ctx, user, changed, &status.Conditions))
	}
	ready := condition.True(v1alpha1.ConditionCredentialsReady, done.reason, done.message)
	ready.Status = cmp.Or(done.status, ready.Status)
	return requeueAt(done.due, r.Reporter.Report(ctx, user, changed, &status.Conditions, ready))
}

// reportFailure writes the status of a user whose credentials could not be provided. The status
// revokes the password of a deleted Secret, even while no Secret can be written. The result includes
// cause unless that is a problemError.
func (r *Reconciler) reportFailure(ctx context.Context, user *v1alpha1.KafkaUser, cause error) error {
	failed := condition.False(v1alpha1.ConditionCredentialsReady, reasonFailed, fmt.Sprintf("%.2000v", cause))
	if p, is := errors.AsType[*problemError](cause); is {
		failed.Reason, failed.Message, cause = p.reason, p.message, nil
	}
	revision, err := r.keepPassword(ctx, user)
	if owned.IsStale(err) {
		return err
	}
	if err != nil {
		revision = user.Status.PasswordRevision
	}
	if err != nil && revision == "" { // a False condition without a revision would revoke the password
		return errors.Join(cause, err)
	}
	changed := user.DeepCopy()
	changed.Status.PasswordRevision = revision
	return errors.Join(cause, err, r.Reporter.Report(ctx, user, changed, &changed.Status.Conditions, failed))
}

func (r *Reconciler) provide(ctx context.Context, declared *v1alpha1.KafkaUser) (outcome, error) {
	user, verdict := r.Teams.ConfineUser(declared, nil)
	if verdict.Refused {
		return outcome{status: metav1.ConditionFalse, reason: verdict.Reason, message: verdict.Message, secret: declared.Status.Secret}, nil
	}
	if err := r.checkFields(ctx, declared, "authorization", "quotas", "secretNamespaces"); err != nil {
		return outcome{}, err
	}
	withheld, err := r.awaitsEnforcement(ctx, user)
	if err != nil {
		return outcome{}, err
	}
	switch a := user.Spec.Authentication; {
	case !a.NeedsOperator():
		return outcome{}, r.deleteSecret(ctx, user)
	case withheld:
		return withhold(user)
	case a.HasPassword() && r.verifiers != nil && !r.verifiers.admit(user.Name):
		return outcome{}, problemf(reasonLimitExceeded, "the team has reached its limit of users with passwords; delete some, or use certificates")
	case a.HasPassword():
		return r.providePassword(ctx, user)
	case a.CertificateRef != nil:
		return r.checkCertificate(ctx, user)
	case r.awaitsApproval(user):
		return approvalPending(user), nil
	default:
		return r.provideCertificate(ctx, user)
	}
}

// requeueAt asks for the next pass at due, unless that is zero or this pass has failed.
func requeueAt(due time.Time, err error) (reconcile.Result, error) {
	switch {
	case owned.IsStale(err):
		return reconcile.Result{RequeueAfter: time.Second}, nil
	case err != nil || due.IsZero():
		return reconcile.Result{}, err
	}
	return reconcile.Result{RequeueAfter: max(time.Until(due), time.Second)}, nil
}

// username returns the user's principal without "User:".
func username(user *v1alpha1.KafkaUser) (string, error) {
	name, isUser := strings.CutPrefix(user.Spec.Principal, "User:")
	switch {
	case user.Spec.Principal == "" && user.Spec.Authentication.HasPassword():
		return user.Name, nil
	case user.Spec.Principal == "":
		return "CN=" + user.Name, nil
	case !isUser || name == "*":
		return "", problemf(reasonInvalid, "%s is not a single user and cannot authenticate; remove spec.authentication",
			user.Spec.Principal)
	}
	return name, nil
}
