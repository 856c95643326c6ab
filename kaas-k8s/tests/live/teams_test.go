package live

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// teamValues let the test look at everything through an anonymous super user.
const teamValues = `broker: {minReadySeconds: 1}
authorization: {type: simple, superUsers: ["User:ANONYMOUS"]}
listeners:
  - {name: apps, port: 9093, tls: true, authentication: {type: scram-sha-512}}
  - {name: plain, port: 9092}
`

// TestTeams follows docs/kubernetes/teams.md. While the topic is shared, billing runs Kafka Streams on
// it, and shop tries to get what is billing's. Then shop is deleted and created again.
func TestTeams(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "uses the namespaces of the page, and the chart's default image")
	inParallelAtOnce(t)
	n, shop, billing := newNamespace(t, "teams"), &namespace{t: t, name: "shop"}, &namespace{t: t, name: "billing"}
	t.Cleanup(func() {
		if t.Failed() {
			shop.describe()
			billing.describe()
		}
		_, _ = n.tryKubectl("delete", "--ignore-not-found", "clusterrole/kaas-view."+n.name, "clusterrole/kaas-edit."+n.name)
	})
	dir, commands := openPage(t, "teams.md")
	var upgrade command
	followThrough := func(last string) {
		t.Helper()
		for done := false; !done; commands = commands[1:] {
			c := commands[0]
			c.text, done = strings.ReplaceAll(c.text, "--namespace kafka", "--namespace "+n.name), strings.Contains(c.text, last)
			if strings.HasPrefix(c.text, "helm ") {
				c.text += fmt.Sprintf(" --values %q --set %q", n.tempFile([]byte(teamValues)), smallRequests)
				upgrade = c
			}
			t.Logf("$ %s", c.text)
			c.follow(t, dir)
		}
	}
	followThrough("kubectl wait --as bob")
	id, checkout, totals := shop.ready("shop.orders"), shop.credentialsOf("shop.checkout"), billing.credentialsOf("billing.totals")
	t.Run("Kafka Streams", func(t *testing.T) { (&namespace{t: t, name: n.name}).countWithStreams(totals) })
	t.Run("attempts", func(t *testing.T) { (&namespace{t: t, name: n.name}).tryToGetWhatIsBillings(totals) })

	followThrough("kubectl get --as bob")
	n.eventually("the sharing has ended", func() bool { return !slices.Contains(n.allowed(), "User:billing.totals READ shop.orders") })

	before, broker := n.allowed(), n.get("pod/kaas-0", "{.metadata.uid}")
	n.kubectl("delete", "namespace", shop.name, "--timeout", waitTimeout.String())
	n.eventually("the team's user is revoked", checkout.isRefused)
	n.kubectl("create", "namespace", shop.name)
	upgrade.follow(t, dir)
	if now := shop.ready("shop.orders"); now != id || n.get("pod/kaas-0", "{.metadata.uid}") != broker {
		t.Errorf("the topic had the id %s and has %s, or the broker has restarted", id, now)
	}
	n.expectRecord("shop.orders", "hello")
	if now := n.allowed(); !slices.Equal(now, slices.DeleteFunc(before, func(acl string) bool { return strings.HasPrefix(acl, "User:shop.") })) {
		t.Errorf("the ACLs are %q", now)
	}
	shop.apply(userManifest("shop.new", "type: scram-sha-512"))
	shop.awaitReason("kafkauser/shop.new", "Applied")
}

// countWithStreams runs beside the pods, because the rig has no image with Java.
func (n *namespace) countWithStreams(user credentials) {
	suite := filepath.Join(checkout(n.t), ".cache", "clients", "java")
	if _, err := os.Stat(suite); err != nil {
		n.t.Skip("`make client-suites` builds the application")
	}
	billing := &namespace{t: n.t, name: "billing"}
	billing.applyAs("bob", resource("KafkaTopic", "billing.counts", "", "{partitions: 1}"))
	billing.ready("billing.counts")
	java := exec.Command("java", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-cp", suite+"/classes:"+suite+"/libraries/*",
		"rs.kaas.tests.Streams", "count", "input=shop.orders", "output=billing.counts", "application.id=billing.count",
		"processing.guarantee=exactly_once_v2", "state.dir="+n.t.TempDir(),
		"ssl.truststore.type=PEM", "ssl.truststore.certificates="+string(user["ssl.truststore.crt"]))
	for _, key := range []string{"bootstrap.servers", "security.protocol", "sasl.mechanism", "sasl.jaas.config"} {
		java.Args = append(java.Args, key+"="+string(user[key]))
	}
	java.Stdout = os.Stdout    // its states, and why it has failed
	_, err := java.StdinPipe() // the application ends with its input, also if the test is killed
	if err = errors.Join(err, java.Start()); err != nil {
		n.t.Fatal(err)
	}
	defer func() { _, _ = java.Process.Kill(), java.Wait() }()
	counts := n.client(kgo.ConsumeTopics("billing.counts"), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	ctx, cancel := context.WithTimeout(n.t.Context(), waitTimeout)
	defer cancel()
	if got := counts.PollFetches(ctx).Records(); len(got) != 1 || string(got[0].Key)+"="+string(got[0].Value) != "hello=1" {
		n.t.Fatalf("the application has counted %v", got)
	}
	n.eventually("its changelog topic has a resource", func() bool {
		return strings.Contains(billing.get("kafkatopics", "{.items[*].status.topicName}"), "-changelog")
	})
}

// tryToGetWhatIsBillings has the whole release answer the gravest of the attempts in tests/teams.
func (n *namespace) tryToGetWhatIsBillings(totals credentials) {
	shop, billing := &namespace{t: n.t, name: "shop"}, &namespace{t: n.t, name: "billing"}
	billing.applyAs("bob", resource("KafkaTopic", "billing.invoices", "", "{partitions: 1}"))
	id := billing.ready("billing.invoices")
	n.write("billing.invoices", "secret")
	before := n.allowed()
	const all = "authorization: {type: simple, acls: [{resource: {type: topic, name: billing.invoices}, operations: [All]}]}"
	attempts := []struct{ kind, name, annotations, spec, status, reason string }{
		{"KafkaTopic", "billing.invoices", "", "{partitions: 2, readers: [shop]}", "", "Forbidden"},
		{"KafkaTopic", "shop.named", "", "{topicName: billing.invoices, readers: [shop]}", "", "Forbidden"},
		{"KafkaTopic", "shop.forged", "", "{readers: [shop]}", `{"topicName": "billing.invoices", "topicId": "` + id + `"}`, "Forbidden"},
		{"KafkaTopic", "shop.id", "kaas.rs/topic-id: " + id, "{}", "", "DataMissing"},
		{"KafkaTopic", "shop.moved", "kaas.rs/migrate-to-volume: default", "{}", "", "Forbidden"},
		{"KafkaTopic", "shop.large", "", "{partitions: 1001}", "", "Refused"},
		{"KafkaUser", "billing.totals", "", "{authentication: {type: scram-sha-512}}", `{"username": "billing.totals", "passwordRevision": "x"}`, "Forbidden"},
		{"KafkaUser", "admin", "", "{authentication: {type: tls}}", `{"username": "CN=admin", "observedGeneration": 1}`, "Forbidden"},
		{"KafkaUser", "shop.principal", "", "{principal: 'User:billing.totals', authentication: {type: scram-sha-512}}", "", "Forbidden"},
		{"KafkaUser", "shop.long", "", "{authentication: {type: tls, validityDays: 366}}", "", "Forbidden"},
		{"KafkaUser", "shop.acl", "", "{" + all + "}", "", "Forbidden"},
		{"KafkaUser", "shop.copied", "", "{authentication: {type: tls}, secretNamespaces: [billing]}", "", "Forbidden"},
		{"KafkaUser", "shop.thief", "", "{authentication: {type: scram-sha-512, password: {name: kaas-clients-ca, key: ca.key}}}", "", "SecretMissing"},
	}
	var manifests string
	for _, a := range attempts {
		manifests += resource(a.kind, a.name, a.annotations, a.spec)
	}
	shop.applyAs("ada", manifests)
	// The Secret claims to be the operator's for billing.totals, and has the verifier of shop.checkout.
	shop.applyAs("ada", fmt.Sprintf(`{apiVersion: v1, kind: Secret, data: %s, metadata: {name: billing.totals,
  labels: {app.kubernetes.io/managed-by: kaas-operator, kaas.rs/cluster: kaas},
  annotations: {kaas.rs/owner: KafkaUser/billing.totals, kaas.rs/bound-to: %s/}}}`,
		shop.get("secret/shop.checkout", "{.data}"), shop.get("kafkauser/billing.totals", "{.metadata.uid}")))
	for _, a := range attempts {
		object := strings.ToLower(a.kind) + "/" + a.name
		if a.status != "" {
			shop.kubectl("patch", object, "--subresource", "status", "--type", "merge", "--patch", `{"status": `+a.status+`}`)
		}
		shop.awaitReason(object, a.reason)
	}
	// This verifier arrives after the forged one would have.
	shop.applyAs("ada", resource("KafkaUser", "shop.last", "", "{authentication: {type: scram-sha-512}}"))
	shop.awaitReason("kafkauser/shop.last", "Applied")
	forged := shop.credentialsOf("shop.checkout")
	forged["username"] = []byte("billing.totals")
	if err := forged.produce("billing.invoices"); !errors.Is(err, kerr.SaslAuthenticationFailed) || totals.produce("billing.own") != nil {
		n.t.Errorf("the password of billing.totals has changed: %v", err)
	}
	for namespace, names := range map[*namespace][]string{shop: {"admin", "shop.principal", "shop.long"}, billing: {"shop.copied"}} {
		for _, name := range names {
			if len(namespace.credentialsOf(name)) > 0 {
				n.t.Errorf("the namespace %s has the Secret %s", namespace.name, name)
			}
		}
	}
	shop.kubectl("delete", "--as", "ada", "kafkatopic/billing.invoices", "kafkatopic/shop.named", "kafkatopic/shop.forged", "kafkatopic/shop.moved")
	n.eventually("the deletions are applied", func() bool { return !n.exists("shop.moved") })
	if now := n.allowed(); !slices.Equal(now, before) || len(n.read("billing.invoices")) != 1 {
		n.t.Errorf("the ACLs were %q and are %q, or billing.invoices has changed", before, now)
	}
	n.expectRecord("billing.invoices", "secret")
}

func resource(kind, name, annotations, spec string) string {
	return fmt.Sprintf("---\n{apiVersion: kaas.rs/v1alpha1, kind: %s, metadata: {name: %s, annotations: {%s}}, spec: %s}\n", kind, name, annotations, spec)
}

func (n *namespace) applyAs(user, manifest string) {
	n.t.Helper()
	if _, err := run("---\n"+manifest, "kubectl", "--as", user, "--namespace", n.name, "apply", "-f", "-"); err != nil {
		n.t.Fatal(err)
	}
}

func (n *namespace) expectRecord(topic, value string) {
	n.t.Helper()
	for _, values := range n.read(topic) {
		if slices.Contains(values, value) {
			return
		}
	}
	n.t.Errorf("the topic %s has lost the record %q", topic, value)
}

// allowed returns the ACLs that allow something, sorted, as "principal operation resource".
func (n *namespace) allowed() (all []string) {
	n.t.Helper()
	request, client := kmsg.NewPtrDescribeACLsRequest(), n.client()
	defer client.Close()
	request.ResourceType, request.ResourcePatternType = kmsg.ACLResourceTypeAny, kmsg.ACLResourcePatternTypeAny
	request.Operation, request.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAllow
	var response *kmsg.DescribeACLsResponse
	n.eventually("a broker describes the ACLs", func() bool {
		var err error
		response, err = request.RequestWith(n.t.Context(), client)
		return err == nil && response.ErrorCode == 0
	})
	for _, on := range response.Resources {
		for _, acl := range on.ACLs {
			all = append(all, fmt.Sprint(acl.Principal, " ", acl.Operation, " ", on.ResourceName))
		}
	}
	slices.Sort(all)
	return all
}
