package pki

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
)

// ErrUnusable means that a CA cannot issue valid certificates until an administrator corrects it.
var ErrUnusable = errors.New("the CA is not usable")

// Source says where a CA comes from.
type Source struct {
	// Namespace and Name are those of a generated CA. They also locate the bundle of a provided one.
	Namespace, Name string
	// Provided is an administrator's Secret with a CA, which is only read. Empty: generate one.
	Provided string
	// TrustIssuers adds the CAs above a provided one to the bundle. Clients on OpenSSL need the root.
	// Brokers must not get it: they would accept every certificate below that root.
	TrustIssuers bool
	// Overlap is how long a provided CA with a new key is only published, while its predecessor
	// still issues the certificates.
	Overlap time.Duration
}

// Open returns the CA and keeps its bundle current. A provided CA that is missing or unusable is
// never replaced with a generated one. The error wraps ErrUnusable or one of Ensure.
func (s Source) Open(ctx context.Context, w owned.Writer) (*CA, error) {
	if s.Provided == "" {
		if err := s.dropSigner(ctx, w); err != nil {
			return nil, err
		}
		return Ensure(ctx, w, s.Namespace, s.Name)
	}
	secret := &corev1.Secret{}
	switch err := w.Client.Get(ctx, client.ObjectKey{Namespace: s.Namespace, Name: s.Provided}, secret); {
	case apierrors.IsNotFound(err):
		return nil, fmt.Errorf("%w: there is no Secret %s; create it with ca.crt and ca.key", ErrUnusable, s.Provided)
	case err != nil:
		return nil, fmt.Errorf("read Secret %s: %w", s.Provided, err)
	}
	ca, trusted, err := s.chooseSigner(ctx, w, secret)
	if err == nil {
		err = ca.publish(ctx, w, s.Namespace, s.Name, trusted...)
	}
	if err != nil {
		return nil, err
	}
	return ca, nil
}

// load returns the usable CA of a Secret, and the certificates that its peers trust.
func (s Source) load(secret *corev1.Secret) (*CA, []*x509.Certificate, error) {
	ca, chain, err := parseProvided(secret)
	for i := 0; err == nil && i < len(chain); i++ {
		err = checkIssuer(chain[i])
	}
	if err != nil {
		return nil, nil, err
	}
	if !s.TrustIssuers {
		chain = chain[:1]
	}
	return ca, chain, nil
}

// parseProvided reads Strimzi's keys or cert-manager's. The chain begins with the CA's certificate.
func parseProvided(secret *corev1.Secret) (*CA, []*x509.Certificate, error) {
	pair := Pair{Certificate: secret.Data[CertificateKey], Key: secret.Data[privateKeyKey]}
	if len(pair.Key) == 0 {
		pair = Pair{Certificate: secret.Data[corev1.TLSCertKey], Key: secret.Data[corev1.TLSPrivateKeyKey]}
	}
	certificate, key, err := pair.Parse()
	if err != nil {
		return nil, nil, fmt.Errorf("it needs ca.crt and ca.key, or tls.crt and tls.key, with the signing CA first: %w", err)
	}
	// cert-manager keeps the root apart, in ca.crt. Parse has checked the pair's own certificates.
	candidates, _ := userfile.Certificates(pair.Certificate)
	roots, err := userfile.Certificates(secret.Data[CertificateKey])
	if err != nil && !errors.Is(err, userfile.ErrNoCertificate) {
		return nil, nil, fmt.Errorf("%s: %w", CertificateKey, err)
	}
	chain := chainOf(certificate, slices.Concat(candidates, roots))
	intermediates := slices.DeleteFunc(slices.Clone(chain), isRoot)
	return &CA{
		certificate: certificate, key: key, provided: true,
		expiry: firstToExpire(chain).NotAfter, chain: encodeCertificates(intermediates...),
	}, chain, nil
}

// FirstToExpire returns the certificate that ends the life of a provided CA: its own or an
// issuer's. It is nil if the Secret is missing or holds no CA, which Source.Open reports.
func FirstToExpire(ctx context.Context, reader client.Reader, name client.ObjectKey) (first *x509.Certificate, _ error) {
	secret := &corev1.Secret{}
	if err := reader.Get(ctx, name, secret); client.IgnoreNotFound(err) != nil {
		return nil, fmt.Errorf("read Secret %s: %w", name.Name, err)
	}
	if _, chain, err := parseProvided(secret); err == nil {
		first = firstToExpire(chain)
	}
	return first, nil
}

func firstToExpire(chain []*x509.Certificate) *x509.Certificate {
	return slices.MinFunc(chain, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
}

// chainOf returns a certificate and its issuers in ascending order, as far as candidates has them.
func chainOf(certificate *x509.Certificate, candidates []*x509.Certificate) []*x509.Certificate {
	// An expired copy of a renewed issuer is only the last resort.
	usable := slices.DeleteFunc(slices.Clone(candidates), func(c *x509.Certificate) bool { return checkIssuer(c) != nil })
	candidates = slices.Concat(usable, candidates)
	chain := []*x509.Certificate{certificate}
	for !isRoot(certificate) {
		i := slices.IndexFunc(candidates, func(c *x509.Certificate) bool {
			return !slices.ContainsFunc(chain, c.Equal) && certificate.CheckSignatureFrom(c) == nil
		})
		if i < 0 {
			break
		}
		certificate = candidates[i]
		chain = append(chain, certificate)
	}
	return chain
}

func isRoot(c *x509.Certificate) bool { return bytes.Equal(c.RawIssuer, c.RawSubject) }

func checkIssuer(c *x509.Certificate) error {
	switch now := time.Now(); {
	case !c.IsCA || c.KeyUsage != 0 && c.KeyUsage&x509.KeyUsageCertSign == 0:
		return fmt.Errorf("%q may not sign certificates; it needs CA:TRUE and keyCertSign", c.Subject)
	case now.Before(c.NotBefore):
		return fmt.Errorf("%q is not valid before %s", c.Subject, c.NotBefore.UTC().Format(time.RFC3339))
	case !now.Before(c.NotAfter):
		return fmt.Errorf("%q expired at %s; renew it", c.Subject, c.NotAfter.UTC().Format(time.RFC3339))
	}
	return nil
}
