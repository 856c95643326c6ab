package user_test

import (
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/must"
	"github.com/kaas-rs/kaas/kaas-operator/internal/operatortest"
)

func TestForeignSecretIsNeverTouched(t *testing.T) {
	n := newNamespace(t, operatortest.New(t))
	n.put("ada", "password", "theirs")
	version := n.secret("ada").ResourceVersion
	n.create(authentication{Type: sha512})
	if !strings.HasPrefix(n.condition(), "False ForeignSecret") {
		t.Error(n.condition())
	}
	n.edit(func(ada *v1alpha1.KafkaUser) { ada.Spec.Authentication = nil })
	if n.secret("ada").ResourceVersion != version {
		t.Error("the Secret was changed or deleted")
	}
}

func TestSecretGoesWithTheAuthentication(t *testing.T) {
	n := newNamespace(t, operatortest.New(t))
	n.reconciler.SecretPrefix = "kafka-"
	n.create(authentication{Type: sha512})
	if n.ada().Status.Secret != "kafka-ada" || !n.accepts(n.value("kafka-ada", "password")) {
		t.Fatal(n.condition())
	}
	n.edit(func(ada *v1alpha1.KafkaUser) { ada.Spec.Authentication.Type = v1alpha1.AuthenticationTLSExternal })
	if left := n.secret("kafka-ada").ResourceVersion + n.value("kaas-credentials", "ada") + n.condition() + n.ada().Status.Secret; left != "" {
		t.Errorf("left over: %s", left)
	}
}

func TestTemplateRemovesOnlyItsOwnKeys(t *testing.T) {
	n := newNamespace(t, operatortest.New(t))
	n.create(authentication{Type: sha512})
	secret := n.secret("ada")
	secret.Labels["theirs"], secret.Annotations["theirs"] = "x", "x"
	must.Succeed(n.t, n.Admin.Update(t.Context(), secret))
	for _, key := range []string{"first", "second"} {
		n.edit(func(ada *v1alpha1.KafkaUser) {
			added := map[string]string{key: "x"}
			ada.Spec.Template.Secret.Metadata = v1alpha1.TemplateMetadata{Labels: added, Annotations: added}
		})
	}
	for _, got := range []map[string]string{n.secret("ada").Labels, n.secret("ada").Annotations} {
		if got["first"] != "" || got["second"] == "" || got["theirs"] == "" {
			t.Error(got)
		}
	}
}

func TestSecretDescribesTheListener(t *testing.T) {
	n := newNamespace(t, operatortest.New(t))
	authn := &v1alpha1.ListenerAuthentication{Type: string(sha512)}
	cluster := &v1alpha1.KafkaCluster{ObjectMeta: named("kaas"), Spec: v1alpha1.KafkaClusterSpec{Listeners: []v1alpha1.Listener{
		{Name: "open"}, {Name: "apps", TLS: true, Authentication: authn}, {Name: "outside", Authentication: authn},
	}}}
	must.Succeed(n.t, n.Admin.Create(t.Context(), cluster))
	cluster.Status.Listeners = []v1alpha1.ListenerStatus{
		{Name: "apps", BootstrapServers: "apps:9093", Certificates: []string{"a", "b"}},
		{Name: "outside", BootstrapServers: "outside:443"},
	}
	must.Succeed(n.t, n.Admin.Status().Update(t.Context(), cluster))
	n.put("mine", "key", "\ufeff"+`"ë\`) // the byte order mark is no part of the password
	n.create(fromSecret("mine"))
	const want = `bootstrap.servers=apps:9093
sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="ada" password="\\"\` + `u00eb\\\\";
sasl.mechanism=SCRAM-SHA-512
security.protocol=SASL_SSL
ssl.truststore.certificates=a\nb
ssl.truststore.type=PEM
`
	if got := n.value("ada", "client.properties"); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	for _, authn := range []v1alpha1.AuthenticationType{v1alpha1.AuthenticationScramSHA256, sha512} {
		n.edit(func(ada *v1alpha1.KafkaUser) { ada.Spec.Authentication.Type = authn })
		if strings.Contains(n.condition(), "no listener has") != (authn != sha512) {
			t.Errorf("%s: %s", authn, n.condition())
		}
	}
	n.annotate(v1alpha1.AnnotationListener, "outside")
	if got := n.value("ada", "security.protocol") + " " + n.value("ada", "bootstrap.servers"); got != "SASL_PLAINTEXT outside:443" {
		t.Error(got)
	}
	n.annotate(v1alpha1.AnnotationListener, "open")
	if !strings.Contains(n.condition(), `no listener "open"`) {
		t.Error(n.condition())
	}
}

func TestUserIsNotReadyWithoutTheListenersAddress(t *testing.T) {
	for _, authn := range []v1alpha1.AuthenticationType{sha512, v1alpha1.AuthenticationTLS} {
		n := newNamespace(t, operatortest.New(t))
		cluster := &v1alpha1.KafkaCluster{ObjectMeta: named("kaas"), Spec: v1alpha1.KafkaClusterSpec{Listeners: []v1alpha1.Listener{
			{Name: "apps", Authentication: &v1alpha1.ListenerAuthentication{Type: string(authn)}},
		}}}
		must.Succeed(n.t, n.Admin.Create(t.Context(), cluster))
		n.create(authentication{Type: authn})
		if !strings.HasPrefix(n.condition(), "Unknown AddressPending") {
			t.Errorf("%s without an address: %s", authn, n.condition())
		}
		cluster.Status.Listeners = []v1alpha1.ListenerStatus{{Name: "apps", BootstrapServers: "apps:9093"}}
		must.Succeed(n.t, n.Admin.Status().Update(t.Context(), cluster))
		n.settle()
		if !strings.HasPrefix(n.condition(), "True") || n.value("ada", "bootstrap.servers") != "apps:9093" {
			t.Errorf("%s with an address: %s", authn, n.condition())
		}
	}
}

func TestNoAdviceDeletesAPassword(t *testing.T) {
	for name, test := range map[string]struct {
		authn  authentication
		exists bool
		want   string
	}{
		"its own name":          {fromSecret("ada"), true, "False Invalid: spec.authentication.password names the Secret ada"},
		"its own name, missing": {fromSecret("ada"), false, "False Invalid: spec.authentication.password names the Secret ada"},
		"another user's source": {authentication{Type: sha512}, true, "False ForeignSecret"},
	} {
		n := newNamespace(t, operatortest.New(t))
		if test.exists {
			n.put("ada", "key", "pencil")
		}
		n.create(test.authn)
		if got := n.condition(); !strings.HasPrefix(got, test.want) || strings.Contains(got, "delete") || (n.value("ada", "key") != "") != test.exists {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestPausedUserKeepsItsSecret(t *testing.T) {
	for _, annotation := range []string{v1alpha1.AnnotationPause, "strimzi.io/pause-reconciliation"} {
		n := newNamespace(t, operatortest.New(t))
		n.create(authentication{Type: sha512})
		before := n.password()
		n.edit(func(ada *v1alpha1.KafkaUser) {
			ada.Annotations = map[string]string{annotation: "true", v1alpha1.AnnotationRotate: "1"}
		})
		if n.password() != before {
			t.Errorf("%s: the password was rotated", annotation)
		}
		n.annotate(v1alpha1.AnnotationRotate, "1")
		if n.password() == before {
			t.Errorf("%s: the password was not rotated after the pause", annotation)
		}
	}
}
