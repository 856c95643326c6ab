package pki

import (
	"bytes"
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
)

// The signer's Secret is a copy of the provided CA that issues certificates. A renewal overwrites
// the administrator's Secret, and a broker may need a certificate for a new address before clients
// trust the successor.
const (
	signerSuffix = "-signer"
	// sourceKey has the name of the administrator's Secret.
	sourceKey = "source"
	// successorKey has the certificate that peers must trust from the time in switchKey on.
	successorKey = "successor.crt"
	switchKey    = "switch-at"
)

func (s Source) signer() *corev1.Secret {
	return &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: s.Namespace, Name: s.Name + signerSuffix}}
}

// chooseSigner returns the CA that issues certificates now, and what its peers trust. That is the
// former content of the administrator's Secret, until its successor has been published long enough.
func (s Source) chooseSigner(ctx context.Context, w owned.Writer, provided *corev1.Secret) (ca *CA, trusted []*x509.Certificate, err error) {
	if ca, trusted, err = s.load(provided); err != nil {
		return nil, nil, fmt.Errorf("%w: Secret %s: %w", ErrUnusable, s.Provided, err)
	}
	bundle := &corev1.Secret{}
	if err := w.Client.Get(ctx, client.ObjectKey{Namespace: s.Namespace, Name: BundleSecret(s.Name)}, bundle); client.IgnoreNotFound(err) != nil {
		return nil, nil, fmt.Errorf("read Secret %s: %w", BundleSecret(s.Name), err)
	}
	signer := s.signer()
	err = w.Apply(ctx, nil, signer, func() error {
		if former, formerTrusted := s.predecessor(signer, bundle, trusted); former != nil {
			if former.SwitchAt = s.schedule(signer, former, trusted); time.Now().Before(former.SwitchAt) {
				ca, trusted = former, slices.Concat(formerTrusted, trusted)
				return nil
			}
		}
		signer.Data = map[string][]byte{sourceKey: []byte(s.Provided)}
		for _, key := range []string{CertificateKey, privateKeyKey, corev1.TLSCertKey, corev1.TLSPrivateKeyKey} {
			if value := provided.Data[key]; len(value) > 0 {
				signer.Data[key] = value
			}
		}
		return nil
	})
	return ca, trusted, err
}

// predecessor returns the CA of the signer's Secret if it is in use and valid, and if its peers would
// refuse the certificates of the successor. Deleting the bundle therefore ends its use at once.
func (s Source) predecessor(signer, bundle *corev1.Secret, successor []*x509.Certificate) (*CA, []*x509.Certificate) {
	ca, trusted, err := s.load(signer)
	published, _ := userfile.Certificates(bundle.Data[CertificateKey])
	if err != nil || string(signer.Data[sourceKey]) != s.Provided || len(published) == 0 || !published[0].Equal(trusted[0]) ||
		sameKey(trusted[len(trusted)-1], successor[len(successor)-1]) {
		return nil, nil
	}
	return ca, trusted
}

// schedule returns when the successor takes over, and stores that in the signer's Secret. It leaves
// the predecessor half of its remaining time.
func (s Source) schedule(signer *corev1.Secret, former *CA, successor []*x509.Certificate) time.Time {
	anchor := successor[len(successor)-1]
	known, _ := userfile.Certificates(signer.Data[successorKey])
	at, err := time.Parse(time.RFC3339, string(signer.Data[switchKey]))
	if err != nil || len(known) == 0 || !sameKey(known[0], anchor) {
		at = time.Now().Add(min(s.Overlap, time.Until(former.expiry)/2)).Truncate(time.Second)
		signer.Data[successorKey], signer.Data[switchKey] = encodeCertificates(anchor), []byte(at.UTC().Format(time.RFC3339))
	}
	return at
}

// dropSigner deletes the copy of a CA that is no longer provided.
func (s Source) dropSigner(ctx context.Context, w owned.Writer) error {
	signer := s.signer()
	if err := w.Client.Get(ctx, client.ObjectKeyFromObject(signer), signer); err != nil {
		return client.IgnoreNotFound(err)
	}
	return w.Delete(ctx, nil, signer)
}

// sameKey reports whether a peer that trusts one CA accepts the certificates of the other.
func sameKey(a, b *x509.Certificate) bool {
	return bytes.Equal(a.RawSubjectPublicKeyInfo, b.RawSubjectPublicKeyInfo) && bytes.Equal(a.SubjectKeyId, b.SubjectKeyId) &&
		bytes.Equal(a.RawSubject, b.RawSubject)
}
