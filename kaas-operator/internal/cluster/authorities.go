package cluster

import (
	"context"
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

// checkAuthorities returns the condition CAExpiring if one of these Secrets holds a CA that needs
// renewal, and otherwise removes it from status. Empty names are generated CAs.
func (p *pass) checkAuthorities(ctx context.Context, status *v1alpha1.KafkaClusterStatus, secrets ...string) []metav1.Condition {
	var messages []string
	for _, name := range slices.Compact(secrets) {
		if name == "" {
			continue
		}
		first, err := pki.FirstToExpire(ctx, p.Client, p.key(name))
		if err != nil {
			p.fail(err)
			return nil
		}
		if first == nil || time.Until(first.NotAfter) >= caWarning {
			continue
		}
		format := "the CA %q in the Secret %s expires at %s, and clients cannot connect after that; renew it"
		if !time.Now().Before(first.NotAfter) {
			format = "the CA %q in the Secret %s expired at %s, so clients cannot connect; renew it"
		}
		messages = append(messages, fmt.Sprintf(format, first.Subject, name, first.NotAfter.UTC().Format(time.RFC3339)))
	}
	if len(messages) == 0 {
		meta.RemoveStatusCondition(&status.Conditions, condition.CAExpiring)
		return nil
	}
	return []metav1.Condition{condition.True(condition.CAExpiring, condition.CAExpiring, strings.Join(messages, " | "))}
}
