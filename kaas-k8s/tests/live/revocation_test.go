package live

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// deadWebhook refuses each creation and change of a KafkaUser in one namespace, and of its status.
const deadWebhook = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: %[1]s}
webhooks:
  - name: users.example.com
    failurePolicy: Fail
    sideEffects: None
    admissionReviewVersions: [v1]
    clientConfig: {service: {namespace: %[1]s, name: absent}}
    namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: %[1]s}}
    rules:
      - {apiGroups: [kaas.rs], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: [kafkausers, kafkausers/status]}
`

// TestRevocations revokes users while an admission webhook has no pod, and while the active
// controller alone is cut off from the API server.
func TestRevocations(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "changes the routes of a pod, and connects to the addresses of pods")
	n := newNamespace(t, "revocations")
	n.installWithAuthentication()
	secrets := map[string]credentials{}
	users := map[string]string{"ada": "scram-sha-512", "bob": "scram-sha-512", "cy": "tls", "dan": "scram-sha-512"}
	for user, kind := range users {
		n.apply(userManifest(user, "type: "+kind))
	}
	for user := range users {
		n.awaitReason("kafkauser/"+user, "Applied")
		secrets[user] = n.credentialsOf(user)
		if err := secrets[user].produce(user); err != nil {
			t.Fatalf("%s: %v", user, err)
		}
	}

	n.apply(fmt.Sprintf(deadWebhook, n.name))
	removeWebhook := func() { _, _ = n.tryKubectl("delete", "validatingwebhookconfiguration", n.name) }
	t.Cleanup(removeWebhook)
	n.eventually("the webhook refuses writes", func() bool {
		_, err := n.tryKubectl("annotate", "kafkauser/dan", "a=b", "--dry-run=server")
		return strings.Contains(fmt.Sprint(err), "failed calling webhook")
	})
	began := time.Now()
	n.kubectl("delete", "kafkauser/ada", "kafkauser/cy", "secret/bob")
	n.eventually("the deleted users are revoked", func() bool {
		return secrets["ada"].isRefused() && n.refusesCertificate(secrets["cy"], "cy")
	})
	t.Logf("deleted users were revoked after %s", time.Since(began))
	n.eventually("the password of the deleted Secret is refused", secrets["bob"].isRefused)
	t.Logf("the password was revoked after %s", time.Since(began))

	// The operator cannot record bob's new password in the status.
	pending := func() string {
		return n.get("kafkacluster/kaas", `{.status.conditions[?(@.type=="RevocationPending")].message}`)
	}
	n.eventually("the cluster has the condition", func() bool { return strings.Contains(pending(), "KafkaUser bob") })
	n.eventually("the cluster and the user have an event", func() bool {
		kinds := n.kubectl("get", "events", "--field-selector=reason=RevocationPending", "-o", "jsonpath={.items[*].involvedObject.kind}")
		return strings.Contains(kinds, "KafkaCluster") && strings.Contains(kinds, "KafkaUser")
	})
	status, _ := n.tryKubectl("exec", "kaas-0", "--", "/kaas", "status", "--bootstrap-server", "kaas-bootstrap:9092")
	if !strings.Contains(status, "revocation pending for the KafkaUser bob") {
		t.Errorf("kaas status:\n%s", status)
	}
	t.Log(pending())
	removeWebhook()
	n.eventually("the condition is gone", func() bool { return pending() == "" })

	n.apply(orders)
	n.ready("orders")
	records, former := n.startLoad(t, "orders"), n.controller()
	route := []string{"--target", strconv.Itoa(n.process(former)), "--net", "ip", "route", "add", "blackhole"}
	if _, err := run("", "nsenter", append(route, n.kubectl("get", "service/kubernetes", "--namespace=default", "-o", "jsonpath={.spec.clusterIP}"))...); err != nil {
		t.Fatal(err)
	}
	began = time.Now()
	n.kubectl("delete", "kafkauser/dan")
	n.eventually("the user is revoked", secrets["dan"].isRefused)
	t.Logf("with %s cut off, the user was revoked after %s", former, time.Since(began))
	if n.controller() == former {
		t.Errorf("%s is still the controller", former)
	}
	records.goesOn()
	records.end()
}
