package live

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// userManifest declares a user that may write to the topic of its own name.
func userManifest(name, authentication string) string {
	return fmt.Sprintf(`---
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: %[1]s}
spec:
  authentication: {%[2]s}
  authorization:
    type: simple
    acls: [{resource: {type: topic, name: %[1]s}, operations: [Create, Write]}]
`, name, authentication)
}

// userWithoutACLs is for brokers without an authorizer, on which a user with ACLs is not ready.
func userWithoutACLs(name, authentication string) string {
	manifest, _, _ := strings.Cut(userManifest(name, authentication), "  authorization:")
	return manifest
}

// installWithAuthentication installs three brokers and two operators. Clients of the first listener
// are administrators.
func (n *namespace) installWithAuthentication() {
	n.t.Helper()
	values := []string{
		sharedStorage(), "broker.replicaCount=3", "broker.minReadySeconds=1", "operator.replicaCount=2",
		"authorization.type=simple", "authorization.superUsers[0]=User:ANONYMOUS",
		"listeners[0].name=plain", "listeners[0].port=9092",
	}
	for i, authType := range []string{"scram-sha-512", "scram-sha-256", "tls"} {
		for _, value := range []string{fmt.Sprint("name=login", i), fmt.Sprint("port=", 9095+i), "tls=true", "authentication.type=" + authType} {
			values = append(values, fmt.Sprintf("listeners[%d].%s", i+1, value))
		}
	}
	n.install(values...)
}

func (n *namespace) awaitReason(object, reason string) {
	n.t.Helper()
	n.eventually(object+" has the reason "+reason, func() bool {
		return n.get(object, `{.status.conditions[?(@.type=="Ready")].reason}`) == reason
	})
}

// TestUsers follows users from their manifests to their deletion. An application authenticates
// again and again while its password is rotated and the operator fails.
func TestUsers(t *testing.T) {
	needRig(t, "freezes the process of a pod, and connects to the addresses of pods")
	inParallelAtOnce(t)
	n := newNamespace(t, "users")
	n.installWithAuthentication()
	n.apply(userManifest("ada", "type: scram-sha-512") + userManifest("cy", "type: tls") +
		userManifest("bob", "type: scram-sha-256, password: {name: mine, key: password}"))
	n.awaitReason("kafkauser/bob", "SecretMissing")
	n.kubectl("create", "secret", "generic", "mine", `--from-literal=password=p"en\cil`)
	for _, user := range []string{"ada", "bob", "cy"} {
		n.awaitReason("kafkauser/"+user, "Applied")
		if err := n.credentialsOf(user).produce(user); err != nil {
			t.Fatalf("%s: %v", user, err)
		}
		if err := n.credentialsOf(user).produce("other"); !strings.Contains(fmt.Sprint(err), "TOPIC_AUTHORIZATION_FAILED") {
			t.Errorf("%s writes to another topic: %v", user, err)
		}
	}
	t.Run("Kafka's tools", func(t *testing.T) {
		testtier.Nightly(t)
		(&namespace{t: t, name: n.name}).useKafkaTools()
	})

	n.apply(orders)
	n.ready("orders")
	records, authLoop := n.startLoad(t, "orders"), n.startAuthLoop("ada")
	n.rotate(authLoop, func() {})
	n.rotateWhileTheLeaderIsFrozen(authLoop)
	n.rotateWhileTheOperatorIsDown(authLoop)
	authLoop.end()
	records.end()

	ada, bob := n.credentialsOf("ada"), n.credentialsOf("bob")
	n.kubectl("delete", "secret/ada", "kafkauser/bob")
	n.eventually("deleted passwords are refused", func() bool { return ada.isRefused() && bob.isRefused() })
	n.eventually("bob's Secret is gone", func() bool { return len(n.credentialsOf("bob")) == 0 })
	logs := n.logs("-l", "app.kubernetes.io/instance=kaas", "--tail=-1") + n.kubectl("get", "kafkausers", "-o", "yaml")
	events := n.kubectl("get", "events") // the kubelet's may say "forbidden" for a moment
	if strings.Contains(logs+events, string(ada["password"])) {
		t.Errorf("a password is visible:\n%s", logs+events)
	}
	n.checkPermissions(logs)
}

// rotate asks for a new password, calls meanwhile, and waits for the password. The previous one
// must still work then.
func (n *namespace) rotate(l *authLoop, meanwhile func()) {
	n.t.Helper()
	old := n.credentialsOf(l.user)
	n.kubectl("annotate", "--overwrite", "kafkauser", l.user, fmt.Sprint("kaas.rs/rotate=", time.Now().UnixNano()))
	meanwhile()
	n.eventually("the Secret has a new password", func() bool {
		password := string(n.credentialsOf(l.user)["password"])
		return password != "" && password != string(old["password"])
	})
	l.goOn()
	if err := old.produce(l.user); err != nil {
		n.t.Errorf("the previous password: %v", err)
	}
}

func (n *namespace) rotateWhileTheLeaderIsFrozen(l *authLoop) {
	process := n.process(n.leaseHolder("kaas-operator"))
	if err := syscall.Kill(process, syscall.SIGSTOP); err != nil {
		n.t.Fatal(err)
	}
	n.rotate(l, func() {})
	before := n.credentialsOf(l.user)
	syscall.Kill(process, syscall.SIGCONT)
	n.eventually("the former leader exits", func() bool { return syscall.Kill(process, 0) != nil })
	// The new leader may still update the addresses in the Secret, so only the password is compared.
	if after := n.credentialsOf(l.user); string(after["kaas.state"]) != string(before["kaas.state"]) {
		n.t.Error("the former leader has changed the user's password")
	}
}

func (n *namespace) rotateWhileTheOperatorIsDown(l *authLoop) {
	n.kubectl("scale", "deployment/kaas-operator", "--replicas=0")
	n.eventually("the operator is gone", func() bool {
		return n.kubectl("get", "pods", "-l", "app.kubernetes.io/component=operator", "-o", "name") == ""
	})
	n.rotate(l, func() {
		n.apply(userManifest("late", "type: scram-sha-512"))
		n.kubectl("patch", "kafkauser/cy", "--type=json", "-p",
			`[{"op": "replace", "path": "/spec/authorization/acls/0/resource/name", "value": "meanwhile"}]`)
		n.eventually("new rights count", func() bool { return n.credentialsOf("cy").produce("meanwhile") == nil })
		n.kubectl("delete", "pod", n.controller())
		n.allReady(3)
		if testtier.Soaking() {
			time.Sleep(3 * time.Minute)
		}
		l.goOn()
		n.kubectl("scale", "deployment/kaas-operator", "--replicas=1")
	})
	n.awaitReason("kafkauser/late", "Applied")
}

// TestManyUsers logs how long 1,000 users take, and checks that nothing is written afterwards. Then
// it stops the brokers, which the operator has to show on the topics.
func TestManyUsers(t *testing.T) {
	testtier.Soak(t)
	needRig(t, "connects to the addresses of pods")
	const count = 1000
	n := newNamespace(t, "many-users")
	n.installWithAuthentication()
	var manifests strings.Builder
	for i := range count {
		manifests.WriteString(userManifest(fmt.Sprint("user-", i), []string{"type: scram-sha-512", "type: tls"}[i%2]))
	}
	began := time.Now()
	n.apply(manifests.String())
	applied := time.Since(began)
	n.eventually("all users are ready", func() bool { return strings.Count(n.kubectl("get", "kafkausers"), " True ") == count })
	t.Logf("kubectl apply took %s, and all users were ready after %s", applied, time.Since(began))
	if err := n.credentialsOf("user-998").produce("user-998"); err != nil {
		t.Error(err)
	}

	// The KafkaCluster is left out, because its status counts the ready brokers.
	versions := func() string {
		const each = `jsonpath={range .items[*]}{.kind}/{.metadata.name} {.metadata.resourceVersion}{"\n"}{end}`
		return n.kubectl("get", "kafkausers,secrets", "-o", each)
	}
	before := versions()
	n.kubectl("delete", "pods", "-l", "app.kubernetes.io/component=operator")
	n.kubectl("scale", "statefulset/kaas", "--replicas=0")
	n.awaitReason("kafkatopic/user-998", "NoController")
	n.kubectl("scale", "statefulset/kaas", "--replicas=1")
	n.ready("user-998")
	after := versions()
	for object := range strings.Lines(before) {
		if !strings.Contains(after, object) {
			t.Fatalf("a new operator or a new controller has written an object that was right: %s", object)
		}
	}
	if after != before {
		t.Error("a new operator or a new controller has created objects")
	}
}
