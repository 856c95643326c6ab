package live

import (
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// TestOwnCAsAndSecretCopies is a move from Strimzi: the administrator brings CAs, some clients keep
// their certificates, and the applications run in another namespace.
func TestOwnCAsAndSecretCopies(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "connects to the addresses of pods")
	inParallel(t)
	n, shop := newNamespace(t, "own-ca"), newNamespace(t, "own-ca-shop")
	serversCA, _ := n.createCA("servers")
	n.createCA("people", "-days", "20")
	formerCA, formerKey := n.createCA("strimzi")
	values := []string{
		"operator.clusterCa.existingSecret=servers", "operator.clientsCa.existingSecret=people",
		"users.secretNamespaces={own-ca-shop,absent}",
		"listeners[0].authentication.type=scram-sha-512",
		"listeners[1].authentication.type=tls", "listeners[1].authentication.clientCa.secretName=strimzi",
		"listeners[2].authentication.type=tls", "listeners[2].authentication.clientCa.secretName=strimzi",
		"listeners[2].authentication.clientCa.trustOperatorCa=true",
	}
	for i, name := range []string{"passwords", "former", "both"} {
		values = append(values, fmt.Sprintf("listeners[%d].name=%s,listeners[%[1]d].port=%[3]d,listeners[%[1]d].tls=true", i, name, 9095+i))
	}
	n.install(values...)
	n.apply(userWithoutACLs("cy", "type: tls") + "  secretNamespaces: [own-ca-shop]\n" +
		userWithoutACLs("ada", "type: scram-sha-512") + "  secretNamespaces: [absent, own-ca-shop]\n")
	n.awaitReason("kafkauser/cy", "Applied")
	n.awaitReason("kafkauser/ada", "NamespaceUnavailable")

	cy := shop.credentialsOf("cy")
	if string(cy["ssl.truststore.crt"]) != read(t, serversCA) || n.get("secret/kaas-clients-ca", "{.metadata.name}") != "" {
		t.Error("the operator uses a generated CA")
	}
	former := maps.Clone(cy)
	certificate, key := n.newCertificate("former", "-CA", formerCA, "-CAkey", formerKey)
	former["user.crt"], former["user.key"] = []byte(read(t, certificate)), []byte(read(t, key))
	for name, client := range map[string]credentials{"cy": cy, "former": former, "ada": shop.credentialsOf("ada")} {
		if err := client.produce(name); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	n.kubectl("annotate", "kafkauser/cy", "kaas.rs/listener=former")
	n.awaitReason("kafkauser/cy", "CertificateNotTrusted")
	n.copyFollowsUser("ada", shop)
	n.eventually("the status has the format level", func() bool { return n.get("kafkacluster/kaas", "{.status.formatLevel}") == "5" })
	n.eventually("the status warns of the CA that expires soon", func() bool {
		warning := n.get("kafkacluster/kaas", `{.status.conditions[?(@.type=="CAExpiring")].message}`)
		return strings.Contains(warning, "Secret people") && !strings.Contains(warning, "Secret servers")
	})
}

func (n *namespace) copyFollowsUser(user string, target *namespace) {
	old := string(target.credentialsOf(user)["password"])
	n.kubectl("annotate", "kafkauser/"+user, "kaas.rs/rotate=1")
	var rotated credentials
	n.eventually("the copy has a new password", func() bool {
		rotated = target.credentialsOf(user)
		return len(rotated) > 0 && string(rotated["password"]) != old
	})
	if err := rotated.produce(user); err != nil {
		n.t.Error(err)
	}
	n.kubectl("delete", "kafkauser/"+user)
	n.eventually("the password is refused", rotated.isRefused)
	n.eventually("the copy is gone", func() bool { return !strings.Contains(target.kubectl("get", "secrets", "-o", "name"), user) })
}

func (n *namespace) createCA(name string, flags ...string) (certificate, key string) {
	certificate, key = n.newCertificate(name, flags...)
	n.kubectl("create", "secret", "generic", name, "--from-file=ca.crt="+certificate, "--from-file=ca.key="+key)
	return certificate, key
}

// newCertificate returns the files of a certificate. It is self-signed unless flags name a CA.
func (n *namespace) newCertificate(name string, flags ...string) (certificate, key string) {
	n.t.Helper()
	dir := n.t.TempDir()
	certificate, key = filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key")
	request := []string{"req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=" + name, "-keyout", key, "-out", certificate}
	if _, err := n.run("", "openssl", append(request, flags...)...); err != nil {
		n.t.Fatal(err)
	}
	return certificate, key
}
