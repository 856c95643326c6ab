package user

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/objectcache"
	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
	"github.com/kaas-rs/kaas/kaas-operator/internal/secretcopy"
)

// copyLabel, with the value "true", allows copies of the passwords in a Secret. Without that
// consent, the author of a user could read any Secret by naming it as the password.
const copyLabel = v1alpha1.Group + "/copy-password"

// foreignSecrets leaves out the operator's Secrets, which are many, and Helm's, which are large.
const foreignSecrets = "app.kubernetes.io/managed-by!=" + owned.Operator + ",owner!=helm"

// passwordSource is where a password came from. It is stored with the password, which stays when
// the spec no longer names its Secret.
type passwordSource struct {
	Secret   string `json:"secret,omitempty"` // empty: generated, or unknown
	Copyable bool   `json:"copyable,omitempty"`
}

func sourceOf(secret *corev1.Secret) *passwordSource {
	return &passwordSource{Secret: secret.Name, Copyable: secret.Labels[copyLabel] == "true"}
}

// Published returns what another namespace gets of a user's Secret, without the operator's own
// state. It is nil while the user has no Secret. If the password must not be copied, the Secret has
// no data and the error wraps [secretcopy.ErrWithheld]. from is the cache or the API server.
func (r *Reconciler) Published(ctx context.Context, from client.Reader, user *v1alpha1.KafkaUser) (*corev1.Secret, error) {
	secret := r.emptySecret(r.secretName(user.Name))
	err := from.Get(ctx, client.ObjectKeyFromObject(secret), secret)
	if err != nil || !r.Owns(user, secret) || isOfPredecessor(secret, user) {
		return nil, client.IgnoreNotFound(err)
	}
	if err = r.checkCopyable(ctx, from, secret.Data); err != nil {
		secret.Data = nil
	}
	delete(secret.Data, stateKey)
	return secret, err
}

func (r *Reconciler) checkCopyable(ctx context.Context, from client.Reader, data secretData) error {
	password := string(data["password"])
	if password == "" {
		return nil
	}
	source, err := r.refreshSource(ctx, from, password, readState(data).PublishedSource)
	if err == nil && source == nil {
		source, err = r.findSource(ctx, password)
	}
	switch {
	case err != nil || source.Copyable:
		return err
	case source.Secret == "":
		return fmt.Errorf("%w: it came from an unknown Secret; name a Secret with the label %s=true in "+
			"spec.authentication.password, or set the annotation %s", secretcopy.ErrWithheld, copyLabel, v1alpha1.AnnotationRotate)
	}
	return fmt.Errorf("%w: it came from a Secret without the label %s=true; replace the password, or label the Secret %s",
		secretcopy.ErrWithheld, copyLabel, source.Secret)
}

// refreshSource follows the label of a password's Secret, as long as that has the password. A label
// on other values, or on a later Secret of the same name, says nothing about this password.
func (r *Reconciler) refreshSource(ctx context.Context, from client.Reader, password string, stored *passwordSource) (*passwordSource, error) {
	if stored == nil || stored.Secret == "" {
		return stored, nil
	}
	secret := r.emptySecret(stored.Secret)
	if err := from.Get(ctx, client.ObjectKeyFromObject(secret), secret); err != nil || !supplies(secret, password) {
		return stored, client.IgnoreNotFound(err)
	}
	return sourceOf(secret), nil
}

// findSource is for the passwords of earlier releases, which stored no source. The cache lacks the
// content of foreign Secrets, so it asks the API server.
func (r *Reconciler) findSource(ctx context.Context, password string) (*passwordSource, error) {
	candidates, err := labels.Parse(foreignSecrets)
	if err != nil {
		return nil, err
	}
	source := &passwordSource{Copyable: looksGenerated(password)}
	options := &client.ListOptions{Namespace: r.Namespace, LabelSelector: candidates, Limit: objectcache.PageSize}
	for {
		var page corev1.SecretList
		if err := r.Uncached.List(ctx, &page, options); err != nil {
			return nil, fmt.Errorf("find the password's Secret: %w", err)
		}
		for i := range page.Items {
			switch secret := &page.Items[i]; {
			case !supplies(secret, password):
			case sourceOf(secret).Copyable:
				return sourceOf(secret), nil
			case source.Secret == "":
				source = sourceOf(secret)
			}
		}
		options.Continue = page.Continue
		if options.Continue == "" {
			return source, nil
		}
	}
}

// supplies leaves out the operator's own Secrets, whose labels the author of a user can choose.
func supplies(secret *corev1.Secret, password string) bool {
	if owned.IsManaged(secret) {
		return false
	}
	for _, value := range secret.Data {
		if text, err := userfile.Text(value); err == nil && text == password {
			return true
		}
	}
	return false
}
