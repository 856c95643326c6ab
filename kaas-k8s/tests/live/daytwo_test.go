package live

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

func topicManifest(name, annotations, spec string) string {
	return fmt.Sprintf("---\napiVersion: kaas.rs/v1alpha1\nkind: KafkaTopic\nmetadata: {name: %s, annotations: {%s}}\nspec: {%s}\n", name, annotations, spec)
}

const syncOptions = `{.metadata.annotations.argocd\.argoproj\.io/sync-options}`

// TestDayTwo runs one broker with the default values for topics and users, stops it, and starts it
// with the strict values and without one of its volumes.
func TestDayTwo(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "connects to the addresses of pods")
	inParallel(t)
	n := newNamespace(t, "day-two")
	values := []string{
		sharedStorage(), smallRequests, "broker.minReadySeconds=0", "authorization.type=simple",
		"authorization.superUsers={User:ANONYMOUS,User:CN=root}", "listeners[0].name=plain", "listeners[0].port=9092",
		"listeners[1].name=apps", "listeners[1].port=9095", "listeners[1].tls=true", "listeners[1].authentication.type=tls",
	}
	t.Cleanup(func() { // the release has cluster-wide objects
		_, _ = n.tryKubectl("delete", "--ignore-not-found", "clusterrole/kaas-view."+n.name, "clusterrole/kaas-edit."+n.name,
			"validatingadmissionpolicybinding/kaas-deletion-protection."+n.name, "validatingadmissionpolicy/kaas-deletion-protection."+n.name)
	})
	n.install(append(values, "storage.pool[0].name=fast", "storage.pool[0].size=1Gi", "storage.pool[0].defaultEligible=false")...)
	n.apply(orders + "---" + logs + topicManifest("unmanaged", "", "") + topicManifest("paused", "", "") +
		topicManifest("vault", `kaas.rs/deletion-protection: "true"`, "") +
		strings.Replace(userManifest("ada", "type: tls"), "operations: [Create, Write]", "operation: All", 1) +
		strings.Replace(userManifest("admin", "type: tls"), "acls: [", "acls: [{resource: {type: cluster}, operation: Create}, ", 1) +
		userManifest("own", "type: scram-sha-512, password: {valueFrom: {secretKeyRef: {name: own, key: password}}}"))
	n.kubectl("create", "secret", "generic", "own", "--from-literal=password=pencil")
	n.create("by-client", 1)

	t.Run("defaults", func(t *testing.T) { n.in(t).checkDefaults() })
	ada, admin := n.credentialsOf("ada"), n.credentialsOf("admin")

	n.kubectl("scale", "statefulset/kaas", "--replicas=0")
	n.eventually("no broker is left", func() bool { return n.get("pod/kaas-0", "{.metadata.name}") == "" })
	n.kubectl("delete", "kafkauser/ada")
	n.kubectl("annotate", "kafkatopic/by-client", "argocd.argoproj.io/sync-options=Delete=false")
	values = append(values, "admin.argocd.enabled=true", "topics.gitWins=true", "topics.admissionPolicy=true",
		"users.allowClusterAccess=false", "rbac.createAggregateRoles=true", "storage.replaceClaims={kaas-vol-fast}")
	if _, err := n.run("", "helm", "upgrade", "kaas", os.Getenv("KAAS_LIVE_CHART"), "--namespace", n.name, "--force-conflicts",
		"--set-string", imageValues(os.Getenv("KAAS_LIVE_IMAGE")), "--set", strings.Join(values, ",")); err != nil {
		t.Fatal(err)
	}
	n.allReady(1) // Helm's own wait may not end while partitions lack their volume

	t.Run("a user deleted while no broker ran is revoked", func(t *testing.T) {
		n := n.in(t)
		n.eventually("the old certificate is denied", func() bool { return n.refusesCertificate(ada, "ada") })
		if n.get("kafkauser/ada", "{.metadata.name}") != "" {
			t.Error("the KafkaUser is back")
		}
	})
	t.Run("strict topics", func(t *testing.T) { n.in(t).checkStrictTopics() })
	t.Run("teams", func(t *testing.T) { n.in(t).checkTeams(admin) })
	t.Run("a deleted CRD revokes nothing", func(t *testing.T) {
		testtier.Soak(t)
		n := n.in(t)
		n.kubectl("delete", "crd/kafkausers.kaas.rs")
		n.kubectl("delete", "pod/kaas-0")
		n.eventually("the next controller misses the CRD", func() bool {
			return strings.Contains(n.logs("kaas-0"), "KafkaUser resources do not exist here")
		})
		n.applyCRDs(os.Getenv("KAAS_LIVE_CHART"))
		n.awaitEvent("WrittenBack", "KafkaUser")
		if err := admin.produce("admin"); err != nil {
			t.Error(err)
		}
	})
	t.Run("protection does not hold up the namespace", func(t *testing.T) {
		testtier.Soak(t)
		n.in(t).kubectl("delete", "namespace", n.name, "--timeout", waitTimeout.String())
	})
}

func (n *namespace) checkDefaults() {
	for _, topic := range []string{"orders", "logs", "unmanaged", "paused", "by-client"} {
		n.ready(topic)
	}
	id := n.ready("vault")
	n.kubectl("annotate", "kafkatopic/unmanaged", "strimzi.io/managed=false")
	n.kubectl("annotate", "kafkatopic/paused", "strimzi.io/pause-reconciliation=true")
	n.kubectl("wait", "kafkatopic/paused", "--for=condition=ReconciliationPaused", "--timeout", waitTimeout.String())
	n.kubectl("delete", "kafkatopics", "unmanaged", "paused", "vault")
	n.grow("orders", 7)

	for _, user := range []string{"ada", "admin"} {
		n.awaitReason("kafkauser/"+user, "Applied")
		if err := n.credentialsOf(user).produce(user); err != nil {
			n.t.Errorf("%s: %v", user, err)
		}
	}
	n.awaitReason("kafkauser/own", "Invalid")
	if message := n.get("kafkauser/own", `{.status.conditions[?(@.type=="Ready")].message}`); strings.Contains(message, "delete") {
		n.t.Errorf("the status advises deleting the password: %s", message)
	}
	n.awaitRow("kafkauser/own", "False Invalid")

	n.awaitEvent("ChangedByClient", "partitions from 6 to 7")
	n.awaitEvent("TopicReleased", "topic unmanaged stays")
	n.awaitEvent("TopicReleased", "topic paused stays")
	if n.ready("vault") != id || !n.exists("unmanaged") || !n.exists("paused") {
		n.t.Error("a protected, unmanaged or paused topic has gone with its resource")
	}
	n.expectViolation("vault", n.tryDrop("vault"))
}

func (n *namespace) checkStrictTopics() {
	n.awaitRow("kafkatopic/logs", "False VolumeMissing")
	n.eventually("the existing resource is not pruned", func() bool {
		return n.get("kafkatopic/by-client", syncOptions) == "Prune=false,Delete=false"
	})
	// A request that only validates cannot change the topic before the controller has locked it.
	n.eventually("the topic is locked", func() bool { return errors.Is(n.validateGrowth("orders", 8), kerr.PolicyViolation) })
	n.expectViolation("orders", n.tryDrop("orders"))
	n.drop("by-client")
	n.eventually("kubectl cannot delete a protected topic", func() bool {
		_, err := n.tryKubectl("delete", "kafkatopic/vault", "--dry-run=server")
		return strings.Contains(fmt.Sprint(err), "protected from deletion")
	})
	n.kubectl("delete", "kafkatopic/orders", "--dry-run=server")
}

func (n *namespace) checkTeams(admin credentials) {
	n.kubectl("rollout", "status", "deployment/kaas-operator", "--timeout", waitTimeout.String())
	n.awaitReason("kafkauser/admin", "Forbidden")
	acls := kmsg.NewPtrDescribeACLsRequest()
	acls.ResourceType, acls.ResourcePatternType = kmsg.ACLResourceTypeCluster, kmsg.ACLResourcePatternTypeAny
	acls.Operation, acls.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
	if left := n.ask(acls).(*kmsg.DescribeACLsResponse); left.ErrorCode != 0 || len(left.Resources) != 0 {
		n.t.Errorf("ACLs on the cluster: %+v", left)
	}
	if err := admin.produce("admin"); err != nil {
		n.t.Errorf("the rest of a user with a cluster ACL: %v", err)
	}
	n.eventually("the former operator is gone", func() bool {
		return len(strings.Fields(n.kubectl("get", "pods", "-l", "app.kubernetes.io/component=operator", "-o", "name"))) == 1
	})
	n.apply(userManifest("root", "type: tls") + userManifest("bob", "type: tls"))
	n.awaitReason("kafkauser/root", "Forbidden")
	n.awaitReason("kafkauser/bob", "Applied")
	if len(n.credentialsOf("root")) != 0 {
		n.t.Error("the operator has issued a super user's certificate")
	}

	for role, user := range map[string]string{"view": "viewer", "edit": "editor"} {
		n.kubectl("create", "rolebinding", role, "--clusterrole", role, "--user", user)
	}
	can := func(user string, arguments ...string) bool {
		_, err := n.tryKubectl(slices.Concat([]string{"auth", "can-i", "--as", user}, arguments)...)
		return err == nil
	}
	n.eventually("the roles are aggregated", func() bool {
		return can("viewer", "list", "kafkaclusters.kaas.rs") && can("editor", "create", "kafkausers.kaas.rs")
	})
	if can("viewer", "create", "kafkatopics.kaas.rs") || can("editor", "patch", "kafkausers.kaas.rs", "--subresource=status") {
		n.t.Error("a viewer may write, or an editor may write a status")
	}
}

// awaitRow waits until `kubectl get` prints these columns side by side.
func (n *namespace) awaitRow(object, columns string) {
	n.t.Helper()
	n.eventually("kubectl get "+object+" prints "+columns, func() bool {
		out, _ := n.tryKubectl("get", object)
		return strings.Contains(strings.Join(strings.Fields(out), " "), columns)
	})
}

func (n *namespace) awaitEvent(reason, text string) {
	n.t.Helper()
	n.eventually("an event "+reason+" says "+text, func() bool {
		out, _ := n.tryKubectl("get", "events", "--field-selector", "reason="+reason, "-o", "jsonpath={.items[*].message}")
		return strings.Contains(out, text)
	})
}

func (n *namespace) expectViolation(resource string, err error) {
	n.t.Helper()
	if !errors.Is(err, kerr.PolicyViolation) || !strings.Contains(err.Error(), "KafkaTopic "+n.name+"/"+resource) {
		n.t.Errorf("%v, want a POLICY_VIOLATION that names %s", err, resource)
	}
}

// tryDrop returns the answer to a client's deletion of a topic.
func (n *namespace) tryDrop(topic string) error {
	request := kmsg.NewPtrDeleteTopicsRequest()
	request.Topics = []kmsg.DeleteTopicsRequestTopic{{Topic: &topic}}
	row := n.ask(request).(*kmsg.DeleteTopicsResponse).Topics[0]
	return answer(row.ErrorCode, row.ErrorMessage)
}

func (n *namespace) validateGrowth(topic string, partitions int32) error {
	request := kmsg.NewPtrCreatePartitionsRequest()
	request.ValidateOnly, request.Topics = true, []kmsg.CreatePartitionsRequestTopic{{Topic: topic, Count: partitions}}
	row := n.ask(request).(*kmsg.CreatePartitionsResponse).Topics[0]
	return answer(row.ErrorCode, row.ErrorMessage)
}

// ask repeats a request until a broker answers it.
func (n *namespace) ask(request kmsg.Request) (response kmsg.Response) {
	n.t.Helper()
	client := n.client()
	defer client.Close()
	n.eventually("a broker answers", func() bool {
		ctx, cancel := context.WithTimeout(n.t.Context(), waitTimeout/6)
		defer cancel()
		var err error
		response, err = client.Request(ctx, request)
		return err == nil
	})
	return response
}

func answer(code int16, message *string) error {
	if message == nil {
		return kerr.ErrorForCode(code)
	}
	return fmt.Errorf("%w %s", kerr.ErrorForCode(code), *message)
}
