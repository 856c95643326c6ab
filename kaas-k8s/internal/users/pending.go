package users

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/event"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

const (
	// auditInterval is the time between audits. A revocation is pending when two in a row find it.
	auditInterval = 10 * time.Second
	// maxReported bounds the pending revocations that are named, and their events.
	maxReported = 10
)

// finding is access that should have ended. An empty user stands for all users.
type finding struct{ user, what string }

// audit reports pending revocations until ctx ends. It compares the access in force with the
// resources, so it does not depend on how a revocation fails or where it hangs.
func (r *reconciler) audit(ctx context.Context) {
	defer r.options.Report(nil)
	var (
		before   map[finding]bool
		messages map[finding]string // of the reported findings; they keep their first cause
	)
	for resources.Sleep(ctx, auditInterval) {
		r.pollCredentials(ctx)
		now := r.findPending()
		lasting := slices.DeleteFunc(slices.Clone(now), func(f finding) bool { return !before[f] })
		before = make(map[finding]bool, len(now))
		for _, f := range now {
			before[f] = true
		}
		messages = r.announce(ctx, lasting, messages)
	}
}

// announce reports findings, writes an event for each that is not in former, and returns their
// messages.
func (r *reconciler) announce(ctx context.Context, findings []finding, former map[finding]string) map[finding]string {
	messages := map[finding]string{}
	named := findings[:min(len(findings), maxReported)]
	for _, f := range named {
		if messages[f] = former[f]; messages[f] == "" {
			messages[f] = r.describe(f)
		}
	}
	all := slices.Sorted(maps.Values(messages))
	if more := len(findings) - len(named); more > 0 {
		all = append(all, fmt.Sprintf("revocations are pending for %d more KafkaUser resources", more))
	}
	r.report(all, append(r.checkLockout(ctx), r.checkEnforcement()...))
	ctx, cancel := context.WithTimeout(ctx, auditInterval)
	defer cancel()
	for _, f := range named {
		if d, known := r.term.DeclaredUser(f.user); known && former[f] == "" {
			// Source.Tell would skip the event while writes of the resources fail.
			err := event.Write(ctx, r.options.Client, v1alpha1.KindKafkaUser, r.named(d),
				corev1.EventTypeWarning, v1alpha1.ConditionRevocationPending, messages[f])
			if err != nil {
				r.options.Logger.Debug().Err(err).Msg("cannot write an event")
			}
		}
	}
	return messages
}

// report adds the messages of pending revocations to other problems, and reports them all.
func (r *reconciler) report(messages []string, problems []declare.Problem) {
	for _, message := range messages {
		problems = append(problems, declare.Problem{Kind: declare.RevocationPending, Message: message})
	}
	r.options.Report(problems)
}

// describe adds the cause to a finding, as far as it is known.
func (r *reconciler) describe(f finding) string {
	if f.user == "" {
		return fmt.Sprintf("revocations are not applied, because %s: %.600v", f.what, r.source.ReadError())
	}
	message := fmt.Sprintf("revocation pending for the KafkaUser %s: %s", f.user, f.what)
	if err, failed := r.failures.Load(f.user); failed {
		return fmt.Sprintf("%s: %.600s", message, strings.ReplaceAll(fmt.Sprint(err), "\n", "; "))
	}
	if o, _, _ := r.view.find(f.user); o != nil {
		if ready := meta.FindStatusCondition(o.Status.Conditions, v1alpha1.ConditionReady); ready != nil && ready.Message != "" {
			return fmt.Sprintf("%s: %.600s", message, ready.Message)
		}
	}
	return message
}

func (r *reconciler) findPending() (all []finding) {
	names := r.term.DeclaredUsers()
	if len(names) > 0 && r.source.ReadError() != nil {
		all = append(all, finding{what: "the active controller cannot read the KafkaUser resources"})
		if r.team != nil {
			all[0].what += " of the team " + r.team.Namespace
		}
	}
	for _, name := range names {
		if what := r.pendingOf(name); what != "" {
			all = append(all, finding{name, what})
		}
	}
	return all
}

// pendingOf says what access a user should have lost; empty if there is none.
func (r *reconciler) pendingOf(name string) string {
	o, gone, deleted := r.view.find(name)
	former, known := r.term.DeclaredUser(name)
	var applied v1alpha1.KafkaUserSpec
	switch {
	case !known:
		return ""
	case deleted && gone.verdict != lost, o != nil && string(o.UID) != former.UID:
		return "it was deleted, but its ACLs and password are still in force"
	case !r.term.isConfined(former):
		return "it has access that its namespace may no longer give"
	case o == nil:
		return ""
	case json.Unmarshal(former.Spec, &applied) == nil && revokes(&o.Spec, &applied):
		return "its spec removes access that is still in force"
	case v1alpha1.IsPaused(o) || r.term.PasswordRevision(name) == "":
		return ""
	}
	return r.pendingPassword(o)
}

// pendingPassword is pendingOf for a user that has a password. Brokers cannot read the user's
// Secret, so any step that is stuck may hide a change of the password.
func (r *reconciler) pendingPassword(o *v1alpha1.KafkaUser) string {
	applied := r.term.PasswordRevision(o.Name)
	operator := meta.FindStatusCondition(o.Status.Conditions, v1alpha1.ConditionCredentialsReady)
	shared, readErr := r.credentials.last(o.Name)
	switch {
	case !r.options.Operator:
		return ""
	case operator == nil || operator.Status == metav1.ConditionFalse:
		return "its password stays valid, because the operator cannot update it"
	case readErr != nil:
		return "its password stays valid, because the brokers cannot read the operator's Secrets"
	case shared == nil || shared.Revision != applied || o.Status.PasswordRevision != applied:
		return "a former password may still be valid, because the brokers, the status and the operator's Secrets disagree"
	case o.Status.AppliedPasswordRevision != applied && o.Status.AppliedPasswordRevision != "":
		return "a former password may still be valid, because the brokers cannot confirm the new one in the status"
	}
	return ""
}

// revokes reports whether next takes away access that applied gives.
func revokes(next, applied *v1alpha1.KafkaUserSpec) bool {
	if next.Principal != applied.Principal || next.Authentication.HasPassword() != applied.Authentication.HasPassword() {
		return true
	}
	before, after := aclsOf(applied), aclsOf(next)
	for acl := range before {
		if !acl.deny && !after[acl] {
			return true
		}
	}
	for acl := range after {
		if acl.deny && !before[acl] {
			return true
		}
	}
	return false
}

// singleACL is an ACLRule for one operation.
type singleACL struct {
	resource        v1alpha1.ACLResource
	operation, host string
	deny            bool
}

func aclsOf(spec *v1alpha1.KafkaUserSpec) map[singleACL]bool {
	all := map[singleACL]bool{}
	if spec.Authorization != nil {
		for _, acl := range spec.Authorization.ACLs {
			for _, operation := range acl.AllOperations() {
				all[singleACL{acl.Resource, operation, acl.Host, acl.Type == "deny"}] = true
			}
		}
	}
	return all
}
