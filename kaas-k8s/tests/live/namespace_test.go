package live

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// waitTimeout is how long something may take that a slow machine does in seconds.
const waitTimeout = 3 * time.Minute

// namespace is one of the cluster's, with a release of the chart in it.
type namespace struct {
	t    *testing.T
	name string
	// login is what client connects with. nil: it is anonymous.
	login credentials
}

// newNamespace makes a namespace with the strictest Pod Security. The chart's pods have to run in
// it.
func newNamespace(t *testing.T, name string) *namespace {
	t.Helper()
	needCluster(t)
	if !onRig() {
		name = namespacePrefix + name
	}
	n := &namespace{t: t, name: name}
	n.kubectl("create", "namespace", name)
	n.kubectl("label", "namespace", name, "pod-security.kubernetes.io/enforce=restricted", testLabel+"=true")
	t.Cleanup(func() {
		if t.Failed() {
			n.describe()
		}
		// The node has no processors for the brokers of all tests.
		_, _ = n.tryKubectl("delete", "statefulset/kaas", "deployment/kaas-operator", "--ignore-not-found", "--wait=false")
	})
	return n
}

func (n *namespace) run(stdin, program string, arguments ...string) (string, error) {
	return run(stdin, program, arguments...)
}

// run runs a program until it ends, and returns what it has printed.
func run(stdin, program string, arguments ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*waitTimeout)
	defer cancel()
	command := exec.CommandContext(ctx, program, arguments...)
	command.Stdin = strings.NewReader(stdin)
	var out, problems bytes.Buffer
	command.Stdout, command.Stderr = &out, &problems
	if err := command.Run(); err != nil {
		return out.String(), errors.New(program + " " + strings.Join(arguments, " ") + ": " + err.Error() + ": " + problems.String())
	}
	return out.String(), nil
}

func (n *namespace) tryKubectl(arguments ...string) (string, error) {
	return n.run("", "kubectl", append([]string{"--namespace", n.name}, arguments...)...)
}

// kubectl fails the test when the command does.
func (n *namespace) kubectl(arguments ...string) string {
	n.t.Helper()
	out, err := n.tryKubectl(arguments...)
	if err != nil {
		n.t.Fatal(err)
	}
	return out
}

// apply applies a manifest as its author would.
func (n *namespace) apply(manifest string) {
	n.t.Helper()
	if _, err := n.run(manifest, "kubectl", "--namespace", n.name, "apply", "-f", "-"); err != nil {
		n.t.Fatal(err)
	}
}

// install installs or upgrades the release kaas, and waits until its pods are ready.
func (n *namespace) install(values ...string) {
	n.t.Helper()
	if !hasDNSCache() {
		values = append([]string{noSettling}, values...)
	}
	if err := n.installFrom(os.Getenv("KAAS_LIVE_CHART"), os.Getenv("KAAS_LIVE_IMAGE"), values...); err != nil {
		n.t.Fatal(err)
	}
}

// installFrom is install with any chart and image.
func (n *namespace) installFrom(chart, image string, values ...string) error {
	arguments := []string{
		"upgrade", "--install", "kaas", chart, "--namespace", n.name, "--wait", "--timeout", waitTimeout.String(),
		"--set-string", imageValues(image), "--set", smallRequests,
	}
	for _, v := range values {
		arguments = append(arguments, "--set", v)
	}
	_, err := n.run("", "helm", arguments...)
	return err
}

// eventually waits for what must become true. A slow check, such as one that starts kubectl, is
// repeated less often, so that it leaves the processors to the other tests.
func (n *namespace) eventually(what string, holds func() bool) {
	n.t.Helper()
	for deadline := time.Now().Add(waitTimeout); ; {
		began := time.Now()
		if holds() {
			return
		}
		if time.Now().After(deadline) {
			n.t.Fatalf("it did not happen within %s: %s", waitTimeout, what)
		}
		time.Sleep(min(200*time.Millisecond+5*time.Since(began), time.Second))
	}
}

// ready waits until a topic's resource says that the topic is there, and returns its id.
func (n *namespace) ready(topic string) (id string) {
	n.t.Helper()
	n.eventually("the topic "+topic+" is ready", func() (ready bool) {
		id, ready = strings.CutPrefix(n.get("kafkatopic/"+topic, `{.status.conditions[?(@.type=="Ready")].status} {.status.topicId}`), "True ")
		return ready
	})
	return id
}

// controller is the pod of the present controller, as the Lease shows it.
func (n *namespace) controller() string { return n.leaseHolder("kaas-controller") }

// leaseHolder waits until a Lease has a holder, and returns its pod.
func (n *namespace) leaseHolder(lease string) (pod string) {
	n.t.Helper()
	n.eventually("the Lease "+lease+" has a holder", func() bool {
		pod, _, _ = strings.Cut(n.get("lease/"+lease, "{.spec.holderIdentity}"), "/")
		pod, _, _ = strings.Cut(pod, "_")
		return pod != ""
	})
	return pod
}

// kill sends SIGKILL to a pod's broker, and waits until the kubelet has started another.
func (n *namespace) kill(pod string) {
	n.t.Helper()
	n.t.Logf("killing %s", pod)
	restarts := func() string { return n.get("pod/"+pod, "{.status.containerStatuses[0].restartCount}") }
	before := restarts()
	if err := syscall.Kill(n.process(pod), syscall.SIGKILL); err != nil {
		n.t.Fatal(err)
	}
	n.eventually(pod+" is restarted", func() bool { now := restarts(); return now != "" && now != before })
}

// strike deletes a pod by force. Its broker still gets SIGTERM, and may run beside its successor.
func (n *namespace) strike(pod string) {
	n.t.Helper()
	n.t.Logf("striking down %s", pod)
	n.kubectl("delete", "pod", pod, "--grace-period=0", "--force")
}

// pods are the names of the brokers' pods that are ready.
func (n *namespace) pods() []string {
	var pods []corev1.Pod
	if json.Unmarshal([]byte(n.get("pods", "{.items}")), &pods) != nil {
		return nil
	}
	var ready []string
	for _, pod := range pods {
		for _, c := range pod.Status.Conditions {
			if pod.Labels["app.kubernetes.io/component"] == "broker" && c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue {
				ready = append(ready, pod.Name)
			}
		}
	}
	return ready
}

// descriptions holds the state of each failed test's namespace, by its name. TestMain prints them
// last, so that hundreds of log lines do not separate a failure from its message.
var descriptions sync.Map

// describe records the objects, events and logs of the namespace.
func (n *namespace) describe() {
	var text strings.Builder
	for _, arguments := range [][]string{
		{"get", "pods,pvc,leases,services,kafkatopics,kafkausers", "-o", "wide"},
		{"get", "events", "--sort-by=.lastTimestamp"},
		{"logs", "-l", "app.kubernetes.io/component=broker", "--prefix", "--tail=60"},
		{"logs", "-l", "app.kubernetes.io/component=operator", "--prefix", "--tail=60"},
		{"logs", "-l", "app.kubernetes.io/component in (backup, restore, restore-topics, adopt-backups)", "--all-containers", "--ignore-errors", "--prefix", "--tail=20"},
	} {
		out, err := n.tryKubectl(arguments...)
		fmt.Fprintf(&text, "kubectl %s\n%s\n", strings.Join(arguments, " "), out)
		if err != nil {
			fmt.Fprintln(&text, err)
		}
	}
	descriptions.Store(n.name, text.String())
}
