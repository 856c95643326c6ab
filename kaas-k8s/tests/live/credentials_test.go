package live

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// refusesCertificate asks the log, because a client sees only a closed connection.
func (n *namespace) refusesCertificate(l credentials, user string) bool {
	return l.tryProduce(user) != nil &&
		strings.Contains(n.logs("-l", "app.kubernetes.io/component=broker", "--tail=-1"), "CN="+user+" are revoked")
}

// TestCredentialsOutliveTheCRDButNotTheUser has no authorizer, so credentials alone decide about access.
func TestCredentialsOutliveTheCRDButNotTheUser(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "deletes a CRD, and connects to the addresses of pods")
	n := newNamespace(t, "credentials")
	shop := newNamespace(t, "credentials-shop")
	crd := filepath.Join(os.Getenv("KAAS_LIVE_CHART"), "crds", "kaas.rs_kafkausers.yaml")
	t.Cleanup(func() { n.applyCRDs(os.Getenv("KAAS_LIVE_CHART")) })
	n.install("users.secretNamespaces={credentials-shop}",
		"listeners[0].name=passwords,listeners[0].port=9095,listeners[0].tls=true,listeners[0].authentication.type=scram-sha-512",
		"listeners[1].name=certs,listeners[1].port=9096,listeners[1].tls=true,listeners[1].authentication.type=tls")
	manifests := userWithoutACLs("cy", "type: tls") + userWithoutACLs("ada", "type: scram-sha-512") + "  secretNamespaces: [credentials-shop]\n"
	n.apply(manifests)
	n.awaitReason("kafkauser/ada", "Applied")
	n.awaitReason("kafkauser/cy", "Applied")
	ada := n.credentialsOf("ada")
	cy := n.credentialsOf("cy")
	n.eventually("the Secret is copied", func() bool { return len(shop.credentialsOf("ada")) > 0 })
	secrets := func() string {
		const identity = "{.metadata.uid} {.data.password}{.data.user\\.crt}"
		return n.get("secret/ada", identity) + n.get("secret/cy", identity) + shop.get("secret/ada", identity)
	}
	before := secrets()
	unchanged := func(when string) {
		t.Helper()
		for user, l := range map[string]credentials{"ada": ada, "cy": cy} {
			if err := l.produce(user); err != nil {
				t.Errorf("%s, %s: %v", when, user, err)
			}
		}
		if secrets() != before {
			t.Errorf("%s, a Secret is gone or has changed", when)
		}
	}
	adopted := func() bool {
		uid := n.get("kafkauser/ada", "{.metadata.uid}")
		return uid != "" && strings.HasPrefix(n.get("secret/ada", `{.metadata.annotations.kaas\.rs/bound-to}`), uid)
	}
	unchanged("at first")

	n.kubectl("delete", "-f", crd)
	unchanged("without the CRD")
	n.kubectl("create", "-f", crd)
	n.eventually("the user is back, and has its Secret", adopted)
	n.awaitReason("kafkauser/ada", "Applied")
	n.awaitReason("kafkauser/cy", "Applied")
	unchanged("with the new CRD")

	n.kubectl("replace", "--force", "-f", crd)
	n.eventually("the user is back again", adopted)
	n.awaitReason("kafkauser/ada", "Applied")
	n.awaitReason("kafkauser/cy", "Applied")
	unchanged("with the replaced CRD")

	n.kubectl("delete", "kafkauser/ada", "kafkauser/cy")
	n.eventually("the Secrets are deleted", func() bool { return secrets() == "" })
	n.eventually("the password is refused", ada.isRefused)
	n.eventually("the certificate is refused", func() bool { return n.refusesCertificate(cy, "cy") })

	n.apply(manifests)
	n.awaitReason("kafkauser/cy", "Applied")
	if err := n.credentialsOf("cy").produce("cy"); err != nil {
		t.Errorf("a new user of the same name: %v", err)
	}
}
