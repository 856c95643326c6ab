package live

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// TestReplacedCRDs drops fields from the CRDs, as the installation of an older chart does.
func TestReplacedCRDs(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "replaces the CRDs")
	n, shop := newNamespace(t, "replaced"), newNamespace(t, "replaced-shop")
	restore := func() {
		n.kubectl("apply", "--server-side", "--force-conflicts", "-f", os.Getenv("KAAS_LIVE_CHART")+"/crds")
	}
	t.Cleanup(restore)
	values := []string{
		"users.secretNamespaces={replaced-shop}", "listeners[0].name=plain,listeners[0].port=9092",
		"listeners[1].name=passwords,listeners[1].port=9095,listeners[1].tls=true,listeners[1].authentication.type=scram-sha-512",
	}
	n.install(values...)
	n.apply(orders + userWithoutACLs("ada", "type: scram-sha-512") + "  secretNamespaces: [replaced-shop]\n")
	n.ready("orders")
	n.awaitReason("kafkauser/ada", "Applied")
	shop.credentialsOf("ada")
	copied := shop.get("secret/ada", "{.metadata.uid}")
	problem := func() string { return n.get("kkc/kaas", `{.status.conditions[?(@.type=="FieldsLost")].message}`) }

	n.dropField("kafkausers", "secretNamespaces")
	n.dropField("kafkatopics", "config")
	n.eventually("the field is lost", func() bool { return n.get("kafkauser/ada", "{.spec.secretNamespaces}") == "" })
	n.kubectl("delete", "pods", "--all") // the next processes have never seen the fields
	n.eventually("the problem names both resources", func() bool {
		return strings.Contains(problem(), "replaced/ada") && strings.Contains(problem(), "replaced/orders")
	})
	n.clusterSays("all listeners are set up")
	if out := n.kubectl("exec", "kaas-0", "--", "/kaas", "status"); !strings.Contains(out, "spec.secretNamespaces") {
		t.Errorf("kaas status prints:\n%s", out)
	}
	if out := n.kubectl("exec", "kaas-0", "--", "/kaas", "topics", "describe", "orders"); !strings.Contains(out, "retention.ms") {
		t.Errorf("the topic has lost its setting:\n%s", out)
	}

	restore()
	n.eventually("the problem is over", func() bool { return problem() == "" })
	if shop.get("secret/ada", "{.metadata.uid}") != copied || n.get("kafkauser/ada", "{.spec.secretNamespaces[0]}") != shop.name {
		t.Error("the copy was deleted, or the field has not returned")
	}

	t.Log("the status of the KafkaCluster is written, which erases its lost field")
	n.dropField("kafkaclusters", "clusterDomain")
	n.awaitReason("kkc/kaas", "FieldsLost")
	n.eventually("the problem names the KafkaCluster", func() bool { return strings.Contains(problem(), "spec.clusterDomain") })
	restore()
	n.install(values...)
	n.clusterSays("all listeners are set up")
}

// dropField removes a field of the spec from a CRD, with the rules that may name it.
func (n *namespace) dropField(crd, field string) {
	n.t.Helper()
	n.kubectl("patch", "crd/"+crd+".kaas.rs", "--type=json", "-p", fmt.Sprintf(
		"[{op: remove, path: %s/properties/%s}, {op: add, path: %[1]s/x-kubernetes-validations, value: []}]",
		"/spec/versions/0/schema/openAPIV3Schema/properties/spec", field))
}
