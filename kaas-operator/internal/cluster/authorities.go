package cluster

import (
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/condition"
	"github.com/kaas-rs/kaas/kaas-operator/internal/pki"
)

// caWarning is below 30 days, at which cert-manager renews a CA with its default lifetime.
const caWarning = 28 * pki.Day

// caOverlap lets applications load a new CA, which many do only when they restart. It ends before
// the alert on a CA that cert-manager has renewed 30 days before its expiry.
const caOverlap = 14 * pki.Day

// announceSwitch returns the condition CAChanging while a new CA is published and not served yet,
// and otherwise removes it from status.
func (p *pass) announceSwitch(status *v1alpha1.KafkaClusterStatus) []metav1.Condition {
	if p.caSwitch.IsZero() {
		meta.RemoveStatusCondition(&status.Conditions, condition.CAChanging)
		return nil
	}
	return []metav1.Condition{condition.True(condition.CAChanging, condition.CAChanging, fmt.Sprintf(
		"the Secret %s has a new CA, which signs the brokers' certificates from %s on; until then, make all clients "+
			"load their Secret again, or ca.crt of the Secret %s",
		p.caSecret, p.caSwitch.UTC().Format(time.RFC3339), pki.BundleSecret(p.cluster.Name+clusterCASuffix)))}
}

// checkAuthorities returns the condition CAExpiring if one of these Secrets or a listener's holds a
// CA that needs renewal, and otherwise removes it from status. Empty names are generated CAs.
func (p *pass) checkAuthorities(ctx context.Context, status *v1alpha1.KafkaClusterStatus, secrets ...string) []metav1.Condition {
	for _, name := range secrets {
		if name == "" {
			continue
		}
		first, err := pki.FirstToExpire(ctx, p.Client, p.key(name))
		if err != nil {
			p.fail(err)
			return nil
		}
		p.warnIfExpiring(name, first, "renew it")
	}
	if len(p.expiringCAs) == 0 {
		meta.RemoveStatusCondition(&status.Conditions, condition.CAExpiring)
		return nil
	}
	return []metav1.Condition{condition.True(condition.CAExpiring, condition.CAExpiring, strings.Join(p.expiringCAs, " | "))}
}

// checkPublished warns if a listener's certificate outlasts the CA that clients get for it, which
// the brokers do not measure. cert-manager issues such certificates, and updates their ca.crt only
// with the certificate, not when it renews the CA.
func (p *pass) checkPublished(secret string, chain, authorities []*x509.Certificate) {
	var last *x509.Certificate
	for _, ca := range authorities {
		signed := func(c *x509.Certificate) bool { return c.CheckSignatureFrom(ca) == nil }
		if slices.ContainsFunc(chain, signed) && (last == nil || ca.NotAfter.After(last.NotAfter)) {
			last = ca
		}
	}
	if last != nil && last.NotAfter.Before(chain[0].NotAfter) {
		p.warnIfExpiring(secret, last, "renew it, and then the certificate in that Secret")
	}
}

// warnIfExpiring adds a CA, which may be nil, to the condition CAExpiring.
func (p *pass) warnIfExpiring(secret string, ca *x509.Certificate, remedy string) {
	if ca == nil || time.Until(ca.NotAfter) >= caWarning {
		return
	}
	format := "the CA %q in the Secret %s expires at %s, and clients cannot connect after that; %s"
	if !time.Now().Before(ca.NotAfter) {
		format = "the CA %q in the Secret %s expired at %s, so clients cannot connect; %s"
	}
	message := fmt.Sprintf(format, ca.Subject, secret, ca.NotAfter.UTC().Format(time.RFC3339), remedy)
	if !slices.Contains(p.expiringCAs, message) {
		p.expiringCAs = append(p.expiringCAs, message)
	}
}
