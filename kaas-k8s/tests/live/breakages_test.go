package live

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// breakage is an ordinary mistake in an install, and what kubectl describe has to say about it.
type breakage struct {
	namespace     string
	before, after string // arguments of kubectl, around the install
	values        string
	cause         string // a regular expression
}

func breakages() []breakage {
	const (
		wrongImage = "image.tag=missing,image.pullPolicy=Never"
		readOnly   = `[{"op":"add","path":"/spec/template/spec/containers/0/volumeMounts/0/readOnly","value":true}]`
	)
	return []breakage{
		{namespace: "image", values: wrongImage + ",operator.image.tag=test", cause: `PodNotReady.*ErrImageNeverPull.*kaas:missing`},
		{namespace: "both-images", values: wrongImage, cause: `NoOperator.*its pod cannot start \(image`},
		{namespace: "claim", values: "storage.className=missing", cause: `PodNotReady.*claim kaas-data is not bound.*"missing" not found`},
		{
			namespace: "secret-volume", values: "broker.extraVolumes[0].name=a,broker.extraVolumes[0].secret.secretName=absent," +
				"broker.extraVolumeMounts[0].name=a,broker.extraVolumeMounts[0].mountPath=/a",
			cause: `PodNotReady.*FailedMount.*secret "absent" not found`,
		},
		{namespace: "secret-variables", values: "broker.extraEnvFrom[0].secretRef.name=absent", cause: `PodNotReady.*secret "absent" not found`},
		{namespace: "node", values: "broker.nodeSelector.disk=none", cause: `PodNotReady.*Unschedulable.*node affinity/selector`},
		{
			namespace: "quota", before: "create quota small --hard=requests.memory=200Mi", values: "broker.resources.requests.memory=512Mi",
			cause: `PodNotCreated.*exceeded quota: small`,
		},
		{namespace: "security", values: "broker.containerSecurityContext.allowPrivilegeEscalation=true", cause: `PodNotCreated.*violates PodSecurity`},
		{namespace: "crash", values: `broker.config.log\.retention\.hours=never`, cause: `PodNotReady.*exited with code.*log.retention.hours`},
		{
			namespace: "memory", values: "broker.resources.requests.memory=8Mi,broker.resources.limits.memory=8Mi",
			cause: `PodNotReady.*(OOMKilled, with a memory limit of 8Mi|OOM-killed)`,
		},
		{namespace: "read-only", after: "patch statefulset kaas --type=json -p " + readOnly, cause: `PodNotReady.*kaas cannot start: .*read-only file system`},
		{
			namespace: "balancer", values: "listeners[0].name=a,listeners[0].port=9092,listeners[0].type=loadbalancer",
			cause: `AddressPending.*has no load balancer yet: no controller for load balancers`,
		},
		{namespace: "service", after: "delete service kaas-bootstrap", cause: `ServiceMissing.*Service kaas-bootstrap does not exist`},
		{namespace: "job", values: "storage.repair=true", cause: `JobFailed.*kaas-repair has failed.*exited with code \d+: \w`},
	}
}

// TestBreakages breaks installs in ordinary ways. The KafkaCluster alone has to name each cause.
func TestBreakages(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "expects a cluster without load balancers")
	inParallel(t)
	namespaces := map[string]*namespace{}
	for _, b := range breakages() { // all at once, because most causes show only after 30 s
		n := newNamespace(t, "broken-"+b.namespace)
		namespaces[b.namespace] = n
		if b.before != "" {
			n.kubectl(strings.Fields(b.before)...)
		}
		n.submit(b.values)
		if b.after != "" {
			n.kubectl(strings.Fields(b.after)...)
		}
	}
	for _, b := range breakages() {
		t.Run(b.namespace, func(t *testing.T) {
			n := &namespace{t: t, name: namespaces[b.namespace].name}
			n.awaitCause(b.cause)
			n.kubectl("delete", "statefulset/kaas", "deployment/kaas-operator", "--wait=false")
		})
	}
}

// TestStuckRollout has a cluster that serves, so only the warning shows that a change has no effect.
func TestStuckRollout(t *testing.T) {
	testtier.Nightly(t)
	inParallel(t)
	n := newNamespace(t, "stuck")
	values := sharedStorage() + ",broker.replicaCount=2,broker.minReadySeconds=1"
	n.install(values)
	n.submit(values + ",broker.extraEnvFrom[0].secretRef.name=absent")
	n.awaitCause(`PodNotReady.*the rollout waits with 1 of 2 pods replaced: pod kaas-1.*secret "absent" not found`)
	wide := regexp.MustCompile(`(?s)WARNINGS.*kaas +True .* Blocked`)
	n.eventually("kubectl get -o wide warns", func() bool { return wide.MatchString(n.kubectl("get", "kafkacluster", "-o", "wide")) })

	n.kubectl("create", "secret", "generic", "absent")
	n.eventually("the rollout ends, and the warning with it", func() bool {
		return n.get("statefulset/kaas", "{.status.updatedReplicas} {.status.readyReplicas}") == "2 2" && n.get("kkc/kaas", "{.status.warnings}") == ""
	})
}

// submit is install without the wait. values may be empty.
func (n *namespace) submit(values string) {
	n.t.Helper()
	sets := strings.Trim(strings.Join([]string{imageValues(os.Getenv("KAAS_LIVE_IMAGE")), smallRequests, noSettling, values}, ","), ",")
	if _, err := run("", "helm", "upgrade", "--install", "kaas", os.Getenv("KAAS_LIVE_CHART"), "--namespace", n.name, "--set", sets); err != nil {
		n.t.Fatal(err)
	}
}

// awaitCause waits until a condition of the KafkaCluster matches, as "REASON: MESSAGE", and until
// kubectl describe shows that reason.
func (n *namespace) awaitCause(pattern string) {
	n.t.Helper()
	want, conditions := regexp.MustCompile(pattern), ""
	defer func() { n.t.Log(conditions) }()
	n.eventually("a condition says "+pattern, func() bool {
		conditions = n.get("kkc/kaas", `{range .status.conditions[*]}{.reason}: {.message}{"\n"}{end}`)
		return want.MatchString(conditions)
	})
	reason, _ := want.LiteralPrefix()
	if described := n.kubectl("describe", "kafkacluster"); !strings.Contains(described, reason) {
		n.t.Errorf("kubectl describe lacks %s:\n%s", reason, described)
	}
}
