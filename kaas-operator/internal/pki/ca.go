package pki

import (
	"cmp"
	"context"
	"crypto"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
)

// Keys in the Secrets of a CA, as in Strimzi.
const (
	CertificateKey   = "ca.crt"
	privateKeyKey    = "ca.key"
	storeKey         = "ca.p12"
	storePasswordKey = "ca.password"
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
	// SwitchAt is when the successor of a provided CA takes over. It is zero if there is none.
	SwitchAt time.Time

	certificate *x509.Certificate
	key         crypto.Signer
	provided    bool      // by an administrator
	expiry      time.Time // of a provided CA, or of its first issuer to expire
	chain       []byte    // the intermediate CAs that follow an issued certificate, in PEM
}

// Ensure returns the CA of the Secret name, and creates or renews it if necessary. Call it again
// at RenewAt. The error wraps ErrDamaged or one of owned.Writer.Apply.
func Ensure(ctx context.Context, w owned.Writer, namespace, name string) (*CA, error) {
	ca := &CA{}
	private := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}}
	if err := w.Apply(ctx, nil, private, func() error { return ca.loadOrRenew(private) }); err != nil {
		return nil, err
	}
	if err := ca.publish(ctx, w, namespace, name, ca.certificate); err != nil {
		return nil, err
	}
	return ca, nil
}

// RenewAt is when the CA's own certificate is due. For a provided CA that is when its successor
// takes over, or else when it or one of its issuers expires.
func (ca *CA) RenewAt() time.Time {
	if ca.provided {
		return cmp.Or(ca.SwitchAt, ca.expiry)
	}
	return ca.certificate.NotAfter.Add(-caRenewal)
}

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
	now := time.Now().Truncate(time.Second)
	pair, err := self.sign(template, ca.key, now, now.Add(caValidity))
	if err != nil {
		return err
	}
	secret.Data = map[string][]byte{CertificateKey: pair.Certificate, privateKeyKey: pair.Key}
	ca.certificate, _, err = pair.Parse()
	return err
}
