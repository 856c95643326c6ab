package live

import (
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// expectOnlyProbes asks from the node, which no NetworkPolicy stops.
func (n *namespace) expectOnlyProbes(topic string) {
	n.t.Helper()
	needRig(n.t, "connects to the addresses of pods")
	address := net.JoinHostPort(n.get("pod/kaas-0", "{.status.podIP}"), "8080")
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: waitTimeout}
	for path, want := range map[string]int{
		"/healthz": http.StatusOK, "/": http.StatusForbidden, "/status/overview": http.StatusForbidden, "/metrics": http.StatusForbidden,
	} {
		request, err := http.NewRequestWithContext(n.t.Context(), http.MethodGet, "http://"+address+path, nil)
		if err != nil {
			n.t.Fatal(err)
		}
		response, err := client.Do(request)
		if err != nil {
			n.t.Fatal(err)
		}
		body, _ := io.ReadAll(response.Body)
		response.Body.Close()
		if response.StatusCode != want || strings.Contains(string(body), topic) || want == http.StatusOK && len(body) > 0 {
			n.t.Errorf("%s answers %s: %s", path, response.Status, body)
		}
	}
}

const (
	passwordListener = "listeners[0].name=apps,listeners[0].port=9093,listeners[0].tls=true,listeners[0].authentication.type=plain"
	// The user admin exists only in the brokers' settings.
	usersInConfig = `broker.config.listener\.name\.apps\.plain\.sasl\.jaas\.config=` +
		`org.apache.kafka.common.security.plain.PlainLoginModule required user_admin="in-the-values";`
	keepForever = `broker.config.log\.retention\.ms=-1,broker.config.log\.retention\.bytes=9223372036854775807`
)

// TestOrdinaryMistakes forgets values and keys of a secured cluster, which must neither open it nor delete records.
func TestOrdinaryMistakes(t *testing.T) {
	testtier.Nightly(t)
	inParallel(t)
	n := newNamespace(t, "mistakes")
	kaas := func(command string) string {
		out, _ := n.tryKubectl(strings.Fields("exec kaas-0 -- /kaas " + command)...)
		return out
	}
	setting := func(topic, key, want string) {
		t.Helper()
		n.eventually(topic+" has "+key+"="+want, func() bool { return strings.Contains(kaas("config describe --topic "+topic+" "+key), want) })
	}
	keepsRetention := func(object string) {
		t.Helper()
		n.eventually(object+" keeps its retention", func() bool {
			return n.get(object, `{.status.conditions[?(@.type=="RetentionKept")].status}`) == "True"
		})
	}

	t.Log("a user with ACLs gets its Secret only when they are enforced")
	n.install(passwordListener, keepForever, "broker.minReadySeconds=0")
	n.apply(userManifest("ada", "type: scram-sha-512") + resource("KafkaTopic", "payments", "", "{partitions: 1}"))
	n.awaitReason("kafkauser/ada", "ACLsNotEnforced")
	if len(n.credentialsOf("ada")) > 0 {
		t.Error("the user has a Secret")
	}
	n.install(passwordListener, keepForever, usersInConfig, "authorization.type=simple", "broker.minReadySeconds=0")
	n.awaitReason("kafkauser/ada", "Applied")
	n.eventually("the user has a Secret", func() bool { return len(n.credentialsOf("ada")) > 0 })
	n.ready("payments")
	n.expectOnlyProbes("payments")
	setting("payments", "retention.bytes", "9223372036854775807")

	t.Log("a password of broker.config works, and is not in the StatefulSet")
	if strings.Contains(n.kubectl("get", "statefulset/kaas", "-o", "yaml"), "in-the-values") {
		t.Error("the StatefulSet has the password")
	}
	const admin = "security.protocol=SASL_SSL\nssl.truststore.type=PEM\nssl.truststore.location=/tls/apps/ca.crt\nsasl.mechanism=PLAIN\n" +
		`sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="in-the-values";`
	if _, err := run(admin, "kubectl", "exec", "-i", "--namespace", n.name, "kaas-0", "--",
		"/kaas", "topics", "list", "--bootstrap-server", "kaas-bootstrap:9093", "--command-config", "/dev/stdin"); err != nil {
		t.Error(err)
	}

	t.Log("Helm refuses an upgrade without the values")
	err := n.installFrom(os.Getenv("KAAS_LIVE_CHART"), os.Getenv("KAAS_LIVE_IMAGE"))
	if err == nil || !strings.Contains(err.Error(), "tls, authentication, acls") || !strings.Contains(err.Error(), "log.retention.ms=-1") {
		t.Fatalf("the upgrade ends with %v", err)
	}

	t.Log("after a reinstall without them, the broker refuses")
	if _, err := run("", "helm", "uninstall", "kaas", "--namespace", n.name, "--wait", "--cascade=foreground"); err != nil {
		t.Fatal(err)
	}
	n.submit("")
	n.eventually("the broker names the value", func() bool {
		log, _ := n.tryKubectl("logs", "kaas-0")
		return strings.Contains(log, "kaas.remove.protections")
	})
	if ready := n.pods(); len(ready) > 0 {
		t.Errorf("%q serve anonymous clients", ready)
	}

	t.Log("with that value it starts, and keeps the retention")
	n.submit(`broker.config.kaas\.remove\.protections=tls\,authentication\,acls`)
	n.kubectl("delete", "pod", "kaas-0") // to skip its backoff
	keepsRetention("kkc/kaas")
	setting("payments", "retention.ms", "-1")

	t.Log("a manifest that lacks a retention keeps that of its topic")
	n.install(`broker.config.log\.retention\.hours=168`, "broker.minReadySeconds=0")
	n.apply(resource("KafkaTopic", "audit", "", "{config: {retention.ms: -1}}"))
	n.ready("audit")
	n.apply(resource("KafkaTopic", "audit", "", "{config: {retention.ms: null}}"))
	keepsRetention("kafkatopic/audit")
	setting("audit", "retention.ms", "-1")

	kaas("topics create Ledger_V1 --config retention.ms=-1")
	var generated string
	n.eventually("the client's topic has a resource", func() bool {
		generated = n.get("kafkatopics", `{.items[?(@.spec.topicName=="Ledger_V1")].metadata.name}`)
		return generated != ""
	})
	n.apply(resource("KafkaTopic", "ledger", "", "{topicName: Ledger_V1}"))
	n.kubectl("delete", "kafkatopic", generated, "--ignore-not-found")
	keepsRetention("kafkatopic/ledger")
	setting("Ledger_V1", "retention.ms", "-1")
}
