package cluster

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/util/cert"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/pki"
)

// certificateHosts are the names in a listener's certificate, sorted.
func certificateHosts(c *v1alpha1.KafkaCluster, l *v1alpha1.Listener, status v1alpha1.ListenerStatus) []string {
	hosts := slices.Concat(l.Configuration.Bootstrap.AlternativeNames, plannedHosts(c, l))
	for _, a := range status.Addresses {
		hosts = append(hosts, a.Host)
	}
	for _, broker := range status.Brokers {
		// The wildcard below covers the pods, so that scaling needs no new certificate.
		if broker.Host != podHost(c, podName(c, broker.Broker)) {
			hosts = append(hosts, broker.Host)
		}
	}
	if l.Type == v1alpha1.ListenerClusterIP {
		hosts = append(hosts, serviceAliases(c, objectName(c, l, "bootstrap"))...)
	}
	// A public issuer refuses a certificate with names from inside the cluster.
	if l.Configuration.IssuerRef == nil || l.Type == v1alpha1.ListenerInternal {
		hosts = slices.Concat(hosts, serviceAliases(c, sharedBootstrap(c)), []string{podHost(c, "*")})
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

// certify provides a listener's certificate, and returns what clients trust as PEM.
func (p *pass) certify(ctx context.Context, l *v1alpha1.Listener, hosts []string) ([]byte, error) {
	switch {
	case signedByOperator(l):
		return p.sign(ctx, l, hosts)
	case l.Configuration.IssuerRef != nil:
		if err := p.applyCertificate(ctx, l, hosts); err != nil {
			return nil, err
		}
		return p.readTrusted(ctx, v1alpha1.CertificateSecret{SecretName: objectName(p.cluster, l, issuedSuffix)})
	case l.Configuration.BrokerCertChainAndKey != nil:
		return p.readTrusted(ctx, *l.Configuration.BrokerCertChainAndKey)
	default:
		return nil, nil
	}
}

func signedByOperator(l *v1alpha1.Listener) bool {
	return l.TLS && l.Configuration.IssuerRef == nil && l.Configuration.BrokerCertChainAndKey == nil
}

func (p *pass) sign(ctx context.Context, l *v1alpha1.Listener, hosts []string) ([]byte, error) {
	source := pki.Source{Namespace: p.cluster.Namespace, Name: p.cluster.Name + clusterCASuffix, Provided: p.caSecret, TrustIssuers: true, Overlap: caOverlap}
	ca, err := source.Open(ctx, p.Writer)
	if err != nil {
		return nil, err
	}
	p.caSwitch = ca.SwitchAt
	secret := &corev1.Secret{ObjectMeta: p.named(objectName(p.cluster, l, signedSuffix)), Type: corev1.SecretTypeTLS}
	return ca.Bundle, p.Apply(ctx, p.cluster, secret, func() error {
		pair, _, err := ca.Issue(
			pki.Pair{Certificate: secret.Data[corev1.TLSCertKey], Key: secret.Data[corev1.TLSPrivateKeyKey]},
			pki.Request{CommonName: p.cluster.Name, Hosts: hosts, Usage: x509.ExtKeyUsageServerAuth, EndWithCA: true},
		)
		setMetadata(secret, l, nil, nil)
		secret.Data = map[string][]byte{
			corev1.TLSCertKey: pair.Certificate, corev1.TLSPrivateKeyKey: pair.Key, pki.CertificateKey: ca.Bundle,
		}
		return err
	})
}

// readTrusted returns the CA of a Secret that another controller writes: its ca.crt, or else the
// root of its chain. It encodes the certificates again, so that a key beside them cannot reach the
// status.
func (p *pass) readTrusted(ctx context.Context, ref v1alpha1.CertificateSecret) ([]byte, error) {
	secret := &corev1.Secret{}
	if err := p.Client.Get(ctx, p.key(ref.SecretName), secret); client.IgnoreNotFound(err) != nil {
		return nil, fmt.Errorf("read Secret %s: %w", ref.SecretName, err)
	}
	chainKey, privateKey := cmp.Or(ref.Certificate, corev1.TLSCertKey), cmp.Or(ref.Key, corev1.TLSPrivateKeyKey)
	chain, err := userfile.Certificates(secret.Data[chainKey])
	if err != nil && !errors.Is(err, userfile.ErrNoCertificate) {
		p.problemf(reasonCertificatePending, "%s of the Secret %s: %v", chainKey, ref.SecretName, err)
		return nil, nil
	}
	if len(chain) == 0 || len(secret.Data[privateKey]) == 0 {
		p.problemf(reasonCertificatePending, "brokers need the Secret %s with %s and %s in PEM",
			ref.SecretName, chainKey, privateKey)
		return nil, nil
	}
	p.checkExpiry(ref.SecretName, chain)
	authorities, err := userfile.Certificates(secret.Data[pki.CertificateKey])
	switch last := chain[len(chain)-1]; {
	case err == nil:
	case !errors.Is(err, userfile.ErrNoCertificate):
		p.problemf(reasonCertificatePending, "%s of the Secret %s: %v", pki.CertificateKey, ref.SecretName, err)
		return nil, nil
	case bytes.Equal(last.RawIssuer, last.RawSubject):
		authorities = []*x509.Certificate{last}
	default:
		return nil, nil
	}
	p.checkPublished(ref.SecretName, chain, authorities)
	return cert.EncodeCertificates(authorities...)
}

// checkExpiry ignores a root after the server's certificate, because clients use their own copy.
func (p *pass) checkExpiry(secret string, chain []*x509.Certificate) {
	for i, c := range chain {
		if time.Now().After(c.NotAfter) && (i == 0 || !bytes.Equal(c.RawIssuer, c.RawSubject)) {
			p.problemf(reasonCertificateExpired, "the certificate %q in the Secret %s expired at %s, so clients cannot connect; renew it",
				c.Subject, secret, c.NotAfter.UTC().Format(time.RFC3339))
		}
	}
}
