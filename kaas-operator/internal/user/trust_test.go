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

func TestStatusTellsWhetherTheListenerTrustsTheCertificate(t *testing.T) {
	const trusted, refused = "True UpToDate", "False CertificateNotTrusted"
	strimzi := &v1alpha1.ClientCA{SecretName: "strimzi"}
	for name, test := range map[string]struct {
		listeners          []*v1alpha1.ClientCA // named a, b, …
		signer, annotation string
		status, listener   string
	}{
		"another CA":            {listeners: []*v1alpha1.ClientCA{strimzi, strimzi}, status: refused, listener: "a"},
		"a missing Secret":      {listeners: []*v1alpha1.ClientCA{{SecretName: "gone"}}, status: refused, listener: "a"},
		"both CAs":              {listeners: []*v1alpha1.ClientCA{{SecretName: "strimzi", TrustOperatorCA: true}}, status: trusted, listener: "a"},
		"the operator's":        {listeners: []*v1alpha1.ClientCA{{SecretName: "kaas-clients-ca-cert"}}, status: trusted, listener: "a"},
		"signed with that CA":   {listeners: []*v1alpha1.ClientCA{strimzi}, signer: "strimzi", status: trusted, listener: "a"},
		"a later one trusts":    {listeners: []*v1alpha1.ClientCA{strimzi, nil}, status: trusted, listener: "b"},
		"the named one refuses": {listeners: []*v1alpha1.ClientCA{nil, strimzi}, annotation: "b", status: refused, listener: "b"},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNamespace(t, operatortest.New(t))
			n.reconciler.ClientsCASecret = test.signer
			n.putCA("strimzi")
			cluster := &v1alpha1.KafkaCluster{ObjectMeta: named("kaas")}
			var statuses []v1alpha1.ListenerStatus
			for i, ca := range test.listeners {
				name := string(rune('a' + i))
				cluster.Spec.Listeners = append(cluster.Spec.Listeners, v1alpha1.Listener{
					Name: name, TLS: true, Authentication: &v1alpha1.ListenerAuthentication{Type: "tls", ClientCA: ca},
				})
				statuses = append(statuses, v1alpha1.ListenerStatus{Name: name, BootstrapServers: name})
			}
			must.Succeed(n.t, n.Admin.Create(t.Context(), cluster))
			cluster.Status.Listeners = statuses
			must.Succeed(n.t, n.Admin.Status().Update(t.Context(), cluster))
			n.create(authentication{Type: v1alpha1.AuthenticationTLS})
			n.annotate(v1alpha1.AnnotationListener, test.annotation)
			if got := n.value("ada", "bootstrap.servers"); got != test.listener || !strings.HasPrefix(n.condition(), test.status) {
				t.Errorf("listener %s, %s", got, n.condition())
			}
		})
	}
}

func (n *namespace) putCA(name string) {
	data := operatortest.NewCA(n.t, name, nil).Data()
	data["key"] = []byte("a key on one line")
	must.Succeed(n.t, n.Admin.Create(n.t.Context(), &corev1.Secret{ObjectMeta: named(name), Data: data}))
}

func TestStatusFollowsTheProvidedCA(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNamespace(t, operatortest.New(t))
		n.reconciler.ClientsCASecret = "mine"
		n.create(authentication{Type: v1alpha1.AuthenticationTLS})
		if !strings.Contains(n.condition(), "there is no Secret mine") {
			t.Error(n.condition())
		}
		n.putCA("mine")
		n.settle()
		if issuer := n.certificate().Issuer.CommonName; issuer != "mine" || n.requeue != 100*24*time.Hour {
			t.Errorf("issued by %s, and the next pass is in %s", issuer, n.requeue)
		}
		if !strings.Contains(n.condition(), "which works until its CA expires on 2000-04-10") {
			t.Error(n.condition())
		}
		time.Sleep(n.requeue)
		n.settle()
		if !strings.HasPrefix(n.condition(), "False Invalid") || !strings.Contains(n.condition(), "expired") {
			t.Error(n.condition())
		}
	})
}

func TestProvidedCAIsNoPassword(t *testing.T) {
	for _, name := range []string{"clients", "cluster"} {
		n := newNamespace(t, operatortest.New(t))
		n.reconciler.ClientsCASecret, n.reconciler.ClusterCASecret = "clients", "cluster"
		n.putCA(name)
		n.create(fromSecret(name))
		if n.password() != "" || !strings.HasPrefix(n.condition(), "False Invalid") {
			t.Errorf("%s: %s", name, n.condition())
		}
	}
}

func TestPlatformSecretIsNoPassword(t *testing.T) {
	for secretType, refused := range map[corev1.SecretType]bool{
		corev1.SecretTypeServiceAccountToken: true,
		corev1.SecretTypeDockercfg:           true,
		corev1.SecretTypeDockerConfigJson:    true,
		"helm.sh/release.v1":                 true,
		corev1.SecretTypeBasicAuth:           false,
		"example.com/password":               false,
	} {
		n := newNamespace(t, operatortest.New(t))
		must.Succeed(n.t, n.Admin.Create(t.Context(), &corev1.Secret{
			ObjectMeta: named("source"), Type: secretType, Data: map[string][]byte{"key": []byte("pencil")},
		}))
		n.create(fromSecret("source"))
		if (n.password() == "") != refused || strings.HasPrefix(n.condition(), "False Invalid") != refused {
			t.Errorf("%s: password %q, %s", secretType, n.password(), n.condition())
		}
	}
}
