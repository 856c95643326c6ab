package users

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// readInterval is the least time between two reads of the Secrets, which have up to 1 MiB each.
const readInterval = 250 * time.Millisecond

var errNoCredential = errors.New("the operator has not handed over the password's verifier")

// lacksPassword reports whether the operator has announced a verifier that the cluster does not use.
func (r *reconciler) lacksPassword(o *v1alpha1.KafkaUser) bool {
	announced := o.Status.PasswordRevision
	return r.options.Operator && o.Spec.Authentication.HasPassword() && !r.withholds(&o.Spec) &&
		announced != "" && announced != r.term.PasswordRevision(o.Name)
}

// isRevoked reports whether the operator has found that a user has no password, and cannot give it
// one. An empty status, as after a restore, revokes nothing.
func isRevoked(o *v1alpha1.KafkaUser) bool {
	return o.Status.PasswordRevision == "" &&
		meta.IsStatusConditionFalse(o.Status.Conditions, v1alpha1.ConditionCredentialsReady)
}

// newPassword returns the credential that the cluster lacks for a user, or nil.
func (r *reconciler) newPassword(ctx context.Context, o *v1alpha1.KafkaUser) (*auth.Credential, error) {
	if c, _ := r.credentials.last(o.Name); r.lacksPassword(o) && (c == nil || c.Revision != o.Status.PasswordRevision) {
		r.credentials.refresh(ctx, readInterval)
	}
	c, err := r.credentials.last(o.Name)
	if !r.isNewPassword(o, c) {
		return nil, err
	}
	return c, nil
}

// isNewPassword reports whether the cluster should take a credential from the shared Secrets. The
// password in force came from there, so a different one is newer, and replaces it even if the
// operator cannot write the status. A user without a password gets only the announced one: any other
// may be revoked, or belong to a deleted user of the same name.
func (r *reconciler) isNewPassword(o *v1alpha1.KafkaUser, c *auth.Credential) bool {
	applied := r.term.PasswordRevision(o.Name)
	return c != nil && c.Revision != applied && o.Spec.Authentication.HasPassword() && !isRevoked(o) && !r.withholds(&o.Spec) &&
		(applied != "" || c.Revision == o.Status.PasswordRevision)
}

// pollCredentials finds passwords that have changed without a change of the user's status.
func (r *reconciler) pollCredentials(ctx context.Context) {
	names := slices.DeleteFunc(r.term.DeclaredUsers(), func(name string) bool { return r.term.PasswordRevision(name) == "" })
	if !r.options.Operator || len(names) == 0 {
		return
	}
	maxAge := readInterval
	if r.team != nil {
		maxAge = auditInterval / 2 // all teams share a read
	}
	r.credentials.refresh(ctx, maxAge)
	for _, name := range names {
		c, _ := r.credentials.last(name)
		if o, _, _ := r.view.find(name); o != nil && r.isNewPassword(o, c) {
			r.queue.Add(name)
		}
	}
}

// credentials reads the operator's Secrets by name, so brokers need no permission to list or watch
// Secrets. It is safe for concurrent use.
type credentials struct {
	options Options

	turn   chan struct{} // has an element during a read
	latest atomic.Pointer[credentialsRead]
}

type credentialsRead struct {
	entries map[string][]byte // of the last read that succeeded
	at      time.Time
	err     error
}

func newCredentials(o Options) *credentials {
	c := &credentials{options: o, turn: make(chan struct{}, 1)}
	c.latest.Store(&credentialsRead{})
	return c
}

// refresh reads the Secrets, unless the last read is younger than maxAge.
func (c *credentials) refresh(ctx context.Context, maxAge time.Duration) {
	c.turn <- struct{}{}
	defer func() { <-c.turn }()
	before := c.latest.Load()
	if time.Since(before.at) < maxAge {
		return
	}
	entries, err := c.read(ctx)
	if err != nil {
		entries = before.entries
	}
	c.latest.Store(&credentialsRead{entries: entries, at: time.Now(), err: err})
}

// last returns a user's credential or nil, and the error of the last read. It never blocks.
func (c *credentials) last(name string) (*auth.Credential, error) {
	latest := c.latest.Load()
	var credential auth.Credential
	if json.Unmarshal(latest.entries[name], &credential) != nil || credential.Revision == "" {
		return nil, latest.err
	}
	return &credential, latest.err
}

func (c *credentials) read(ctx context.Context) (map[string][]byte, error) {
	entries := make(map[string][]byte)
	for _, name := range v1alpha1.CredentialsSecrets(c.options.Cluster) {
		var secret corev1.Secret
		err := c.options.Client.Get(ctx, client.ObjectKey{Namespace: c.options.Namespace, Name: name}, &secret)
		if apierrors.IsNotFound(err) {
			break
		}
		if err != nil {
			return nil, fmt.Errorf("read the Secret %s: %w", name, err)
		}
		maps.Copy(entries, secret.Data)
	}
	return entries, nil
}
