package live

import (
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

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

	t.Log("a password stops working when its user gets ACLs, until they are enforced")
	hasPassword := func() bool { return strings.Contains(kaas("users list"), "grace") }
	n.apply(userWithoutACLs("grace", "type: scram-sha-512"))
	n.eventually("the brokers have the password", hasPassword)
	password := string(n.credentialsOf("grace")["password"])
	n.apply(userManifest("grace", "type: scram-sha-512"))
	n.awaitReason("kafkauser/grace", "ACLsNotEnforced")
	if hasPassword() {
		t.Error("the password still works")
	}
	n.install(passwordListener, keepForever, usersInConfig, "authorization.type=simple", "broker.minReadySeconds=0")
	n.awaitReason("kafkauser/ada", "Applied")
	n.eventually("the user has a Secret", func() bool { return len(n.credentialsOf("ada")) > 0 })
	n.awaitReason("kafkauser/grace", "Applied")
	if !hasPassword() || string(n.credentialsOf("grace")["password"]) != password {
		t.Error("the former password does not work again")
	}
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

	t.Log("after a reinstall without them that Helm cannot check, the broker refuses")
	if _, err := run("", "helm", "uninstall", "kaas", "--namespace", n.name, "--wait", "--cascade=foreground"); err != nil {
		t.Fatal(err)
	}
	n.kubectl("delete", "configmap", "kaas-record.kaas")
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

	t.Log("a topic that a producer creates gets no part of a refused manifest")
	n.apply(resource("KafkaTopic", "typo", "", "{partitions: 6, config: {retention.ms: -1, segmnt.ms: 60000}}"))
	const message = `{.status.conditions[?(@.type=="Ready")].message}`
	n.eventually("the status names the key", func() bool { return strings.Contains(n.get("kafkatopic/typo", message), "segmnt.ms") })
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	producer := n.client(kgo.AllowAutoTopicCreation(), kgo.UnknownTopicRetries(-1))
	if err := producer.ProduceSync(ctx, &kgo.Record{Topic: "typo"}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	n.eventually("the status says what the topic lacks", func() bool {
		return strings.Contains(n.get("kafkatopic/typo", message), "exists without the partitions and the configuration")
	})
	if partitions := len(n.ends(ctx, producer, "typo")); partitions != 1 {
		t.Errorf("the topic has %d partitions", partitions)
	}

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

// TestMalformedRepositoryURL looks for the URL's password wherever the Jobs of a backup and of a
// restore report their failure.
func TestMalformedRepositoryURL(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "runs the rig's image of restic")
	if os.Getenv("KAAS_LIVE_RESTIC") == "" {
		t.Skip("the rig has no image of restic")
	}
	inParallel(t)
	const backup = "backup.existingSecret=restic,backup.image.repository=restic,backup.image.tag=test,backup.resources.requests.cpu=10m"
	for job, start := range map[string]func(n *namespace){
		"backup": func(n *namespace) {
			n.install(backup, "backup.schedule=@yearly")
			n.kubectl("create", "job", "backup", "--from", "cronjob/kaas-backup")
		},
		"restore": func(n *namespace) { n.submit(backup + ",backup.restore=latest") },
	} {
		n := newNamespace(t, "url-of-"+job)
		n.kubectl("create", "secret", "generic", "restic", "--from-literal=RESTIC_PASSWORD=for-this-test",
			"--from-literal=RESTIC_REPOSITORY=rest:http://ada:hidden%zz/word@127.0.0.1:1/")
		start(n)
		var log string
		n.eventually("the "+job+" fails", func() bool {
			log, _ = n.tryKubectl("logs", "--selector", "app.kubernetes.io/component="+job, "--all-containers", "--ignore-errors", "--tail=-1")
			return strings.Contains(log, "percent-encode")
		})
		if shown := log + n.kubectl("get", "pods,events,kafkaclusters", "-o", "yaml"); strings.Contains(shown, "hidden%") {
			t.Errorf("the %s shows the password:\n%s", job, shown)
		}
	}
}

// TestVanishedValuesInARender applies the output of helm template, as Argo CD does. The chart cannot
// see the previous values then, so the broker has to refuse.
func TestVanishedValuesInARender(t *testing.T) {
	testtier.Nightly(t)
	inParallel(t)
	n := newNamespace(t, "rendered")
	const (
		listener = "listeners[0].name=apps,listeners[0].port=9093,listeners[0].tls=true,listeners[0].authentication.type=tls"
		clientCA = "listeners[0].authentication.clientCa.secretName="
		rules    = "auth.sslPrincipalMappingRules="
		ownCA    = clientCA + "kaas-cluster-ca-cert"
		ownRules = rules + "RULE:^CN=(.*)$/$1/"
	)
	sync := func(values ...string) {
		t.Helper()
		n.apply(n.render(append(values, listener, "users.allowUnenforcedACLs=false")...))
		n.kubectl("delete", "pod", "kaas-0", "--ignore-not-found") // to skip its backoff
	}
	refuses := func(key string) {
		t.Helper()
		n.eventually("the broker names "+key, func() bool {
			log, _ := n.tryKubectl("logs", "kaas-0")
			return strings.Contains(log, "has lost "+key)
		})
	}
	n.applyCRDs(os.Getenv("KAAS_LIVE_CHART"))
	sync(ownCA, ownRules)
	n.allReady(1)
	sync(ownRules)
	refuses("kaas.ssl.client.ca.file")
	sync(ownCA)
	refuses("ssl.principal.mapping.rules")
	sync(clientCA+"kaas-clients-ca-cert", rules+"DEFAULT")
	n.allReady(1)
	sync()
	n.allReady(1)
}
