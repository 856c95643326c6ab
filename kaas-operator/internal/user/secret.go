package user

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
)

// secretData is the content of a Secret.
type secretData = map[string][]byte

func (r *Reconciler) secretName(user string) string { return r.SecretPrefix + user }

func (r *Reconciler) emptySecret(name string) *corev1.Secret {
	return &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: r.Namespace, Name: name}}
}

// writeSecret replaces the data of a user's Secret with what fill returns. fill gets the present
// data, and whether the user's annotation asks for a rotation that has not happened yet.
func (r *Reconciler) writeSecret(
	ctx context.Context, user *v1alpha1.KafkaUser, fill func(present secretData, rotate bool) (secretData, error),
) error {
	secret := r.emptySecret(r.secretName(user.Name))
	if r.isReserved(secret.Name) {
		return problemf(reasonInvalid, "kaas needs the name %s for a Secret of its own; rename the user", secret.Name)
	}
	err := r.ApplyUnreferenced(ctx, user, secret, func() (err error) {
		if isOfPredecessor(secret, user) {
			r.requestDeletionCheck()
			return owned.ErrStale
		}
		before := secret.Data
		request := user.Annotations[v1alpha1.AnnotationRotate]
		rotate := request != "" && request != secret.Annotations[v1alpha1.AnnotationRotate]
		template := user.Spec.Template.Secret.Metadata
		owned.SetMetadata(secret, template.Labels, template.Annotations)
		bind(secret, user.UID)
		if request != "" {
			metav1.SetMetaDataAnnotation(&secret.ObjectMeta, v1alpha1.AnnotationRotate, request)
		}
		secret.Data, err = fill(secret.Data, rotate)
		if err != nil || secret.ResourceVersion == "" || maps.EqualFunc(before, secret.Data, bytes.Equal) {
			return err
		}
		return r.checkCurrent(ctx, user)
	})
	switch {
	case errors.Is(err, owned.ErrForeign):
		return problemf(reasonForeignSecret, "kaas needs the name %s for this user's Secret, but a Secret that it has not created "+
			"has that name, and kaas leaves it alone; move that Secret to another name, or rename the user", secret.Name)
	case apierrors.IsInvalid(err) || apierrors.IsForbidden(err):
		return problemf(reasonInvalid, "%v", err)
	}
	return err
}

// checkCurrent comes before each change of existing credentials. The caches of Secrets and of users
// catch up separately, so a former leader that wakes up can see a new Secret beside an old user. It
// would rotate back, and the Secret's resourceVersion would not stop it.
func (r *Reconciler) checkCurrent(ctx context.Context, cached *v1alpha1.KafkaUser) error {
	return owned.CheckCurrent(ctx, r.Uncached, cached, &v1alpha1.KafkaUser{})
}

// isReserved reports whether the operator needs a name for the verifiers or a CA, now or later.
func (r *Reconciler) isReserved(name string) bool {
	ca := strings.TrimSuffix(name, "-cert")
	return ca == r.caName() || ca == r.Cluster+"-cluster-ca" || r.isProvidedCA(name) ||
		slices.Contains(v1alpha1.CredentialsSecrets(r.Cluster), name)
}

func (r *Reconciler) isProvidedCA(name string) bool {
	return name == r.ClientsCASecret || name == r.ClusterCASecret
}

func (r *Reconciler) deleteSecret(ctx context.Context, user *v1alpha1.KafkaUser) error {
	secret := r.emptySecret(r.secretName(user.Name))
	if err := r.Client.Get(ctx, client.ObjectKeyFromObject(secret), secret); err != nil {
		return client.IgnoreNotFound(err)
	}
	if err := r.checkCurrent(ctx, user); err != nil {
		return err
	}
	return r.Delete(ctx, user, secret)
}

// isPlatformSecret reports whether a Secret belongs to Kubernetes or Helm. A token or a release's
// manifests can give access to a CA's key, and a password is copied to other namespaces.
func isPlatformSecret(secret *corev1.Secret) bool {
	return slices.Contains([]corev1.SecretType{
		corev1.SecretTypeServiceAccountToken, corev1.SecretTypeDockercfg, corev1.SecretTypeDockerConfigJson, "helm.sh/release.v1",
	}, secret.Type)
}

// readNamed returns a Secret that a user's spec names, if it has a value for key.
func (r *Reconciler) readNamed(ctx context.Context, name, key string) (*corev1.Secret, error) {
	secret := r.emptySecret(name)
	switch err := r.Client.Get(ctx, client.ObjectKeyFromObject(secret), secret); {
	case apierrors.IsNotFound(err):
		return nil, problemf(reasonSecretMissing, "there is no Secret %s; create it with the key %s", name, key)
	case err != nil:
		return nil, err
	case owned.IsManaged(secret) || r.isProvidedCA(name):
		return nil, problemf(reasonInvalid, "the Secret %s belongs to kaas; name one of your own", name)
	case isPlatformSecret(secret):
		return nil, problemf(reasonInvalid, "the Secret %s has the type %s, which kaas does not read; name one of your own", name, secret.Type)
	case len(secret.Data[key]) == 0:
		return nil, problemf(reasonSecretMissing, "the Secret %s has no value for the key %s; add one", name, key)
	}
	return secret, nil
}
