package pki

import (
	"bytes"
	"context"
	"crypto"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/cert"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
)

// Keys in the Secrets of a CA, as in Strimzi.
const (
	CertificateKey = "ca.crt"
	privateKeyKey  = "ca.key"
)

// Day is the unit in which resources state validities.
const Day = 24 * time.Hour

const (
	caValidity = 5 * 365 * Day
	// caRenewal is long, because clients outside of Kubernetes get the new certificate by hand.
	caRenewal = 2 * 365 * Day
)

// ErrDamaged means that the Secret of a CA holds no matching certificate and key.
var ErrDamaged = errors.New("the CA cannot be read; restore its Secret, or delete it to get a new CA")

// CA issues certificates. It is immutable.
type CA struct {
	// Bundle holds the certificates to trust, in PEM. The first is this CA's.
	Bundle []byte

	certificate *x509.Certificate
	key         crypto.Signer
}

// BundleSecret returns the name of the Secret with the bundle of a CA.
func BundleSecret(name string) string { return name + "-cert" }

// Ensure returns the CA of the Secret name, and creates or renews it if necessary. Call it again
// at RenewAt. The error wraps ErrDamaged or one of owned.Writer.Apply.
func Ensure(ctx context.Context, w owned.Writer, namespace, name string) (*CA, error) {
	ca := &CA{}
	private := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}}
	if err := w.Apply(ctx, nil, private, func() error { return ca.loadOrRenew(private) }); err != nil {
		return nil, err
	}
	public := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: BundleSecret(name)}}
	if err := w.Apply(ctx, nil, public, func() error {
		ca.Bundle = ca.addTo(public.Data[CertificateKey])
		public.Data = map[string][]byte{CertificateKey: ca.Bundle}
		return nil
	}); err != nil {
		return nil, err
	}
	return ca, nil
}

// RenewAt is when the CA's own certificate is due.
func (ca *CA) RenewAt() time.Time { return ca.certificate.NotAfter.Add(-caRenewal) }

func (ca *CA) loadOrRenew(secret *corev1.Secret) (err error) {
	template := &x509.Certificate{
		Subject:  pkix.Name{Organization: []string{"kaas"}, CommonName: secret.Name},
		KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		IsCA:     true, BasicConstraintsValid: true, MaxPathLenZero: true,
	}
	if secret.ResourceVersion == "" {
		if ca.key, err = newKey(); err != nil {
			return err
		}
	} else {
		stored := Pair{Certificate: secret.Data[CertificateKey], Key: secret.Data[privateKeyKey]}
		if ca.certificate, ca.key, err = stored.Parse(); err != nil {
			return fmt.Errorf("%w: %w", ErrDamaged, err)
		}
		if time.Now().Before(ca.RenewAt()) {
			return nil
		}
		template.RawSubject, template.SubjectKeyId = ca.certificate.RawSubject, ca.certificate.SubjectKeyId
	}
	self := &CA{certificate: template, key: ca.key}
	pair, err := self.sign(template, ca.key, caValidity)
	if err != nil {
		return err
	}
	secret.Data = map[string][]byte{CertificateKey: pair.Certificate, privateKeyKey: pair.Key}
	ca.certificate, _, err = pair.Parse()
	return err
}

// addTo returns a bundle with this CA's certificate. Certificates with other keys stay until they
// expire: they belong to a CA whose key was replaced, or an administrator has added them.
func (ca *CA) addTo(bundle []byte) []byte {
	result := encodeCertificate(ca.certificate.Raw)
	others, err := userfile.Certificates(bundle)
	if err != nil { // the bundle is rewritten without its damaged parts, so keep what can be read
		others, _ = cert.ParseCertsPEM(bundle)
	}
	for _, other := range others {
		sameKey := bytes.Equal(other.RawSubjectPublicKeyInfo, ca.certificate.RawSubjectPublicKeyInfo)
		if !sameKey && time.Now().Before(other.NotAfter) {
			result = append(result, encodeCertificate(other.Raw)...)
		}
	}
	return result
}
