package pki

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/cert"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
)

// BundleSecret returns the name of the Secret with the bundle of a CA.
func BundleSecret(name string) string { return name + "-cert" }

// publish puts certificates first into the bundle of the CA name, and sets ca.Bundle.
func (ca *CA) publish(ctx context.Context, w owned.Writer, namespace, name string, current ...*x509.Certificate) error {
	public := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: BundleSecret(name)}}
	return w.Apply(ctx, nil, public, func() error {
		trusted := slices.Concat(current, others(public.Data[CertificateKey], current))
		password := cmp.Or(string(public.Data[storePasswordKey]), rand.Text())
		store, err := trustStore(trusted, public.Data[storeKey], password)
		ca.Bundle = encodeCertificates(trusted...)
		public.Data = map[string][]byte{CertificateKey: ca.Bundle, storeKey: store, storePasswordKey: []byte(password)}
		return err
	})
}

// others returns the certificates of a bundle that stay beside the current ones until they expire:
// they belong to a CA that was replaced, or an administrator has added them.
func others(bundle []byte, current []*x509.Certificate) []*x509.Certificate {
	all, err := userfile.Certificates(bundle)
	if err != nil { // the bundle is rewritten without its damaged parts, so keep what can be read
		all, _ = cert.ParseCertsPEM(bundle)
	}
	return slices.DeleteFunc(all, func(other *x509.Certificate) bool {
		return !time.Now().Before(other.NotAfter) || slices.ContainsFunc(current, func(c *x509.Certificate) bool { return sameKey(other, c) })
	})
}

// trustStore returns certificates in PKCS #12. Each encoding differs, so it keeps the present store
// if that has the same certificates.
func trustStore(certificates []*x509.Certificate, present []byte, password string) ([]byte, error) {
	stored, err := pkcs12.DecodeTrustStore(present, password)
	if err == nil && slices.EqualFunc(stored, certificates, (*x509.Certificate).Equal) {
		return present, nil
	}
	// Java keeps one entry for each alias, and a replaced CA has the subject of its successor.
	entries := make([]pkcs12.TrustStoreEntry, len(certificates))
	for i, c := range certificates {
		entries[i] = pkcs12.TrustStoreEntry{Cert: c, FriendlyName: fmt.Sprint("ca-", i)}
	}
	store, err := pkcs12.Modern2023.EncodeTrustStoreEntries(entries, password)
	if err != nil {
		return nil, fmt.Errorf("encode %s: %w", storeKey, err)
	}
	return store, nil
}
