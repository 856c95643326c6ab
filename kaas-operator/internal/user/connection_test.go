package user_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/must"
	"github.com/kaas-rs/kaas/kaas-operator/internal/operatortest"
)

func TestGatewayThatTerminatesTLS(t *testing.T) {
	for listener, want := range map[v1alpha1.ListenerType]string{v1alpha1.ListenerTLSRoute: "SASL_SSL", v1alpha1.ListenerNodePort: "SASL_PLAINTEXT"} {
		n := newNamespace(t, operatortest.New(t))
		must.Succeed(n.t, n.Admin.Create(t.Context(), &v1alpha1.KafkaCluster{ObjectMeta: named("kaas"), Spec: v1alpha1.KafkaClusterSpec{
			Listeners: []v1alpha1.Listener{{Name: "a", Type: listener, Authentication: &v1alpha1.ListenerAuthentication{Type: string(sha512)}}},
		}}))
		n.create(authentication{Type: sha512})
		if got := n.value("ada", "security.protocol"); got != want || !strings.Contains(n.value("ada", "client.properties"), "="+want+"\n") {
			t.Errorf("%s without TLS: the protocol is %s, want %s", listener, got, want)
		}
	}
}

func TestBrokersTrustANewCABeforeItSigns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNamespace(t, operatortest.New(t))
		n.reconciler.ClientsCASecret = "mine"
		n.putCA("mine")
		n.create(authentication{Type: v1alpha1.AuthenticationTLS})
		renewed := operatortest.NewCA(t, "renewed", nil)
		must.Succeed(n.t, n.Admin.Update(t.Context(), &corev1.Secret{ObjectMeta: named("mine"), Data: renewed.Data()}))
		n.settle()
		if issuer := n.certificate().Issuer.CommonName; issuer != "mine" || !strings.Contains(n.value("kaas-clients-ca-cert", "ca.crt"), string(renewed.Certificate)) {
			t.Errorf("the issuer is %s, or the new CA is not published", issuer)
		}
		time.Sleep(n.requeue)
		if n.settle(); n.certificate().Issuer.CommonName != "renewed" || time.Now().After(renewed.Template.NotBefore.Add(time.Hour)) {
			t.Errorf("at %s the issuer is %s", time.Now(), n.certificate().Issuer)
		}
	})
}
