package live

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// oldCRD is what a broker logs when a CRD lacks one of its fields.
const oldCRD = "the CRD is older than this broker"

// TestUpgradeAndRollback takes chart, CRDs and brokers from the previous version to this one, back,
// and forth again, while an application writes and reads.
func TestUpgradeAndRollback(t *testing.T) {
	previousChart, previousImage := os.Getenv("KAAS_LIVE_PREVIOUS_CHART"), os.Getenv("KAAS_LIVE_PREVIOUS_IMAGE")
	if previousChart == "" {
		t.Skip("no previous version: `make nightly JOB=kubernetes-upgrade` builds it from git")
	}
	n := newNamespace(t, "upgrade")
	chart, image := os.Getenv("KAAS_LIVE_CHART"), os.Getenv("KAAS_LIVE_IMAGE")
	values := []string{sharedStorage(), "broker.replicaCount=3", "broker.minReadySeconds=1"}
	t.Cleanup(func() { n.applyCRDs(chart) })
	n.applyCRDs(previousChart)
	if err := n.installFrom(previousChart, previousImage, values...); err != nil {
		t.Fatal(err)
	}
	n.apply(orders)
	id := n.ready("orders")
	n.kubectl("exec", "kaas-0", "--", "/kaas", "users", "add", "ada")
	l := n.startLoad(t, "orders")
	l.goesOn()

	works := func(step, image string) {
		t.Helper()
		t.Log(step)
		n.kubectl("rollout", "status", "statefulset/kaas", "--timeout", waitTimeout.String())
		if running := n.get("pod/kaas-0", "{.spec.containers[0].image}"); running != image {
			t.Fatalf("kaas-0 runs %s, want %s", running, image)
		}
		l.goesOn()
		n.apply(strings.Replace(orders, "orders", step, 1))
		n.ready(step)
		if now := n.ready("orders"); now != id {
			t.Errorf("the topic's id was %s and is %s", id, now)
		}
		if users := n.kubectl("exec", "kaas-0", "--", "/kaas", "users", "list"); !strings.Contains(users, "ada") {
			t.Errorf("the user is gone:\n%s", users)
		}
	}
	n.applyCRDs(chart)
	if err := n.installFrom(chart, image, values...); err == nil || !strings.Contains(err.Error(), "networkPolicy.trustedNamespaces") {
		t.Fatalf("an upgrade that cuts off other namespaces ends with %v", err)
	}
	values = append(values, trustAll)
	n.install(values...)
	works("upgraded", image)
	n.apply(strings.NewReplacer("orders", "units", "86400000", "3d").Replace(orders))
	n.ready("units")

	if _, err := n.run("", "helm", "rollback", "kaas", "--namespace", n.name, "--wait"); err != nil {
		t.Fatal(err)
	}
	works("rolled-back", previousImage)
	n.write("units", "served")
	if config := n.kubectl("exec", "kaas-0", "--", "/kaas", "config", "describe", "--topic", "units", "retention.ms"); !strings.Contains(config, "259200000") {
		t.Errorf("the retention of 3d has become:\n%s", config)
	}
	n.applyCRDs(previousChart)
	works("previous-crds", previousImage)

	// This time the administrator forgets the CRDs at first.
	n.install(values...)
	works("upgraded-without-crds", image)
	n.applyCRDs(chart)
	works("current-crds", image)
	l.end()
}

const billing = `---
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: billing}
spec:
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
      - {resource: {type: topic, name: orders}, operations: [Read, Write]}
      - {resource: {type: group, name: billing}, operations: [Read]}
`

// TestUpgradeWithProductionValues keeps the previous version's values-production.yaml, which must need
// no further value. An application with TLS, a password and ACLs writes and reads meanwhile.
func TestUpgradeWithProductionValues(t *testing.T) {
	previousChart, previousImage := os.Getenv("KAAS_LIVE_PREVIOUS_CHART"), os.Getenv("KAAS_LIVE_PREVIOUS_IMAGE")
	if previousChart == "" {
		t.Skip("no previous version: `make nightly JOB=kubernetes-upgrade` builds it from git")
	}
	n := newNamespace(t, "upgrade-production")
	chart, image := os.Getenv("KAAS_LIVE_CHART"), os.Getenv("KAAS_LIVE_IMAGE")
	upgrade := func(chart, image string) []string {
		n.applyCRDs(chart)
		return []string{
			"upgrade", "--install", "kaas", chart, "--values", filepath.Join(previousChart, "values-production.yaml"), "--set-string", imageValues(image),
			"--set", strings.Join([]string{smallRequests, sharedStorage(), noSettling, "broker.minReadySeconds=1", "backup.existingSecret=restic"}, ","),
		}
	}
	helm := func(image string, arguments ...string) {
		t.Helper()
		t.Log("helm", arguments[0], "to", image)
		if _, err := run("", "helm", append(arguments, "--namespace", n.name)...); err != nil {
			t.Fatal(err)
		}
		n.kubectl("rollout", "status", "statefulset/kaas", "--timeout", waitTimeout.String())
		n.allReady(3)
		if running := n.get("pod/kaas-0", "{.spec.containers[0].image}"); running != image {
			t.Fatalf("kaas-0 runs %s, want %s", running, image)
		}
	}
	t.Cleanup(func() { n.applyCRDs(chart) })
	helm(previousImage, upgrade(previousChart, previousImage)...)
	n.apply(orders + billing)
	id := n.ready("orders")
	n.awaitReason("kafkauser/billing", "Applied")
	n.login = n.credentialsOf("billing")
	l := n.startLoad(t, "orders")
	works := func() {
		t.Helper()
		l.goesOn()
		if now := n.ready("orders"); now != id {
			t.Errorf("the topic's id was %s and is %s", id, now)
		}
		if err := n.login.produce("payments"); !isDenial(err) {
			t.Errorf("a write without an ACL ends with %v", err)
		}
	}
	works()
	helm(image, upgrade(chart, image)...)
	works()
	helm(previousImage, "rollback", "kaas")
	works()
	l.end()
}

// TestOldCRD removes a field from a CRD. The broker serves, and logs the command that restores it.
func TestOldCRD(t *testing.T) {
	n := newNamespace(t, "old-crd")
	chart := os.Getenv("KAAS_LIVE_CHART")
	n.applyCRDs(chart)
	t.Cleanup(func() { n.applyCRDs(chart) })
	const field = "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/replicas"
	n.kubectl("patch", "crd/kafkatopics.kaas.rs", "--type=json", "-p", `[{"op": "remove", "path": "`+field+`"}]`)
	n.eventually("the API server has forgotten the field", func() bool {
		_, err := n.run(strings.Replace(orders, "partitions", "replicas", 1), "kubectl", "create", "--dry-run=server", "-f", "-")
		return err != nil
	})
	if _, err := n.run("", "helm", "install", "kaas", chart, "--namespace", n.name, "--skip-crds",
		"--set", "operator.enabled=false", "--set-string", imageValues(os.Getenv("KAAS_LIVE_IMAGE"))); err != nil {
		t.Fatal(err)
	}
	n.eventually("the broker names the field and the command", func() bool {
		log, _ := n.tryKubectl("logs", "kaas-0")
		return strings.Contains(log, oldCRD) && strings.Contains(log, "spec.replicas") && strings.Contains(log, "kubectl apply")
	})
	n.apply(orders)
	n.ready("orders")
}

func (n *namespace) applyCRDs(chart string) {
	n.t.Helper()
	n.kubectl("apply", "--server-side", "--force-conflicts", "-f", filepath.Join(chart, "crds"))
}
