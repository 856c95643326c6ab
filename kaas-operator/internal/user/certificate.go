package user

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/kaas-rs/kaas/kaas-auth/names"
	"github.com/kaas-rs/kaas/kaas-auth/userfile"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
	"github.com/kaas-rs/kaas/kaas-operator/internal/pki"
)

// Keys in the Secret of a user with a certificate, as in Strimzi.
const (
	certificateKey   = "user.crt"
	privateKeyKey    = "user.key"
	storeKey         = "user.p12"
	storePasswordKey = "user.password"
)

// caOverlap lets the brokers load a new CA, which takes the kubelet up to two minutes.
const caOverlap = 10 * time.Minute

func (r *Reconciler) caName() string { return r.Cluster + "-clients-ca" }

func (r *Reconciler) openCA(ctx context.Context) (*pki.CA, error) {
	return pki.Source{Namespace: r.Namespace, Name: r.caName(), Provided: r.ClientsCASecret, Overlap: caOverlap}.Open(ctx, r.Writer)
}

// ReconcileCA keeps the users' CA and its bundle current. Brokers need it before there is any user.
func (r *Reconciler) ReconcileCA(ctx context.Context, _ reconcile.Request) (reconcile.Result, error) {
	ca, err := r.openCA(ctx)
	if err != nil {
		return requeueAt(time.Time{}, err)
	}
	return requeueAt(ca.RenewAt(), nil)
}

// asCAProblem turns the errors of a CA that an administrator has to correct into a problemError.
func asCAProblem(err error) error {
	if errors.Is(err, pki.ErrDamaged) || errors.Is(err, pki.ErrUnusable) || errors.Is(err, owned.ErrForeign) {
		return problemf(reasonInvalid, "the users' CA cannot issue certificates: %v", err)
	}
	return err
}

func (r *Reconciler) provideCertificate(ctx context.Context, user *v1alpha1.KafkaUser) (outcome, error) {
	ca, err := r.beside().openCA(ctx)
	if err != nil {
		return outcome{}, asCAProblem(err)
	}
	request := pki.Request{
		CommonName: user.Name, Usage: x509.ExtKeyUsageClientAuth,
		Validity: time.Duration(user.Spec.Authentication.ValidityDays) * pki.Day,
		Renewal:  time.Duration(user.Spec.Authentication.RenewalDays) * pki.Day,
	}
	done := outcome{reason: reasonReady, secret: r.secretName(user.Name)}
	var connection connection
	err = r.writeSecret(ctx, user, func(present secretData, rotate bool) (data secretData, err error) {
		var pair pki.Pair
		if !rotate {
			pair = pki.Pair{Certificate: present[certificateKey], Key: present[privateKeyKey]}
		}
		if pair, done.due, err = ca.Issue(pair, request); err != nil {
			return nil, asCAProblem(err)
		}
		if connection, err = r.beside().connectionOf(ctx, user, pair); err != nil {
			return nil, err
		}
		data = secretData{pki.CertificateKey: ca.Bundle, certificateKey: pair.Certificate, privateKeyKey: pair.Key}
		connection.describe(data, properties{
			"ssl.keystore.type":              "PEM",
			"ssl.keystore.certificate.chain": string(pair.Certificate),
			"ssl.keystore.key":               string(pair.Key),
		})
		data[storeKey], data[storePasswordKey], err = keyStore(pair, present)
		return data, err
	})
	done.message = fmt.Sprintf("the Secret %s has the user's certificate, which is renewed on %s",
		done.secret, done.due.UTC().Format(time.DateOnly))
	if ca.RenewAt().Before(done.due) { // no watch reports that a provided CA has expired
		done.due = ca.RenewAt()
		if r.ClientsCASecret != "" && ca.SwitchAt.IsZero() {
			done.message = fmt.Sprintf("the Secret %s has the user's certificate, which works until its CA expires on %s",
				done.secret, done.due.UTC().Format(time.DateOnly))
		}
	}
	return connection.qualify(done), err
}

// keyStore returns pair in PKCS #12. Each encoding differs, so it keeps the present store while the
// certificate is the same. The store's password outlives renewals.
func keyStore(pair pki.Pair, present secretData) (store, password []byte, err error) {
	store, password = present[storeKey], present[storePasswordKey]
	if len(store) > 0 && len(password) > 0 && bytes.Equal(pair.Certificate, present[certificateKey]) {
		return store, password, nil
	}
	certificate, key, err := pair.Parse()
	if err != nil {
		return nil, nil, err
	}
	chain, err := userfile.Certificates(pair.Certificate)
	if err != nil {
		return nil, nil, err
	}
	text := cmp.Or(string(password), generatePassword())
	store, err = pkcs12.Modern2023.Encode(key, certificate, chain[1:], text)
	return store, []byte(text), err
}

// checkCertificate tells whether a certificate from elsewhere would get the user's ACLs. Its common
// name alone counts too, because brokers may map subjects to it (KIP-371).
func (r *Reconciler) checkCertificate(ctx context.Context, user *v1alpha1.KafkaUser) (outcome, error) {
	name, err := username(user)
	if err != nil {
		return outcome{}, err
	}
	secret := user.Spec.Authentication.CertificateRef.Name
	named, err := r.readNamed(ctx, secret, corev1.TLSCertKey)
	if err != nil {
		return outcome{}, err
	}
	var subject string
	chain, err := userfile.Certificates(named.Data[corev1.TLSCertKey])
	if err == nil {
		subject, err = names.Distinguished(chain[0].RawSubject)
	}
	if err != nil {
		return outcome{}, problemf(reasonInvalid, "tls.crt of the Secret %s is no certificate in PEM: %v", secret, err)
	}
	if name != subject && name != chain[0].Subject.CommonName {
		return outcome{}, problemf(reasonInvalid, "the certificate in the Secret %s is not for %s; set spec.principal to %q",
			secret, name, "User:"+subject)
	}
	done := outcome{reason: reasonReady, message: "the certificate in the Secret " + secret + " is for " + name}
	return done, r.deleteSecret(ctx, user)
}
