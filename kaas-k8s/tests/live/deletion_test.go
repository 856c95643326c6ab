package live

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// TestDeletions goes through the ways in which a KafkaTopic vanishes from a living namespace. Only
// the first two delete a topic.
func TestDeletions(t *testing.T) {
	inParallel(t)
	n := newNamespace(t, "deletions")
	n.install()

	t.Run("a client deletes the topic", func(t *testing.T) {
		n := n.in(t)
		n.apply(orders)
		id := n.ready("orders")
		n.write("orders", "one")
		n.grow("orders", 7)
		n.eventually("the resource follows the client", func() bool { return n.get("kafkatopic/orders", "{.spec.partitions}") == "7" })
		n.drop("orders")
		n.eventually("the topic can be restored", func() bool { return strings.Contains(n.get("kkc/kaas", "{.status.deletedTopics}"), id) })
		n.eventually("the resource is gone, too", func() bool { return n.get("kafkatopic/orders", "{.metadata.name}") == "" })
		n.apply(orders)
		if again := n.ready("orders"); again == id {
			t.Error("the new topic has the id of the deleted one")
		}
		n.expect("orders")
	})

	t.Run("somebody deletes the resource", func(t *testing.T) {
		n := n.in(t)
		id := n.ready("orders")
		n.write("orders", "two")
		n.kubectl("delete", "kafkatopic", "orders")
		n.eventually("clients do not find the topic", func() bool { return !n.exists("orders") })
		n.eventually("an event names the data", func() bool {
			return strings.Contains(n.kubectl("get", "events", "--field-selector", "reason=TopicKept", "-o", "jsonpath={.items[*].message}"), id)
		})
		n.apply(orders)
		if again := n.ready("orders"); again == id {
			t.Error("the new topic has the id of the deleted one")
		}
		n.expect("orders")

		t.Log("bringing the old data back")
		n.kubectl("annotate", "kafkatopic", "orders", "kaas.rs/topic-id="+id)
		n.eventually("the topic has the old id", func() bool { return n.get("kafkatopic/orders", "{.status.topicId}") == id })
		n.expect("orders", "two")
		n.kubectl("annotate", "kafkatopic", "orders", "kaas.rs/topic-id-")
	})

	t.Run("the resource goes while no broker runs", func(t *testing.T) {
		n := n.in(t)
		id := n.ready("orders")
		n.kubectl("scale", "statefulset/kaas", "--replicas=0")
		n.eventually("no broker is left", func() bool { return n.get("pod/kaas-0", "{.metadata.name}") == "" })
		n.kubectl("delete", "kafkatopic", "orders")
		n.kubectl("scale", "statefulset/kaas", "--replicas=1")
		if again := n.ready("orders"); again != id {
			t.Errorf("the resource is back with the id %s and not %s", again, id)
		}
		n.expect("orders", "two")
	})

	t.Run("another volume is mounted under old resources", func(t *testing.T) {
		testtier.Nightly(t)
		needRig(t, "replaces the folder of a volume")
		n := n.in(t)
		n.kubectl("scale", "statefulset/kaas", "--replicas=0")
		n.eventually("no broker is left", func() bool { return n.get("pod/kaas-0", "{.metadata.name}") == "" })
		volume := n.get("pv/"+n.get("pvc/kaas-data", "{.spec.volumeName}"), "{.spec.hostPath.path}")
		if volume == "" {
			t.Fatal("the volume has no hostPath")
		}
		if err := os.Rename(volume, volume+".away"); err != nil {
			t.Fatal(err)
		}
		if err := os.Mkdir(volume, 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.Chmod(volume, 0o777); err != nil { // whatever the umask says
			t.Fatal(err)
		}
		n.kubectl("scale", "statefulset/kaas", "--replicas=1")
		n.eventually("the broker refuses to create a second cluster", func() bool {
			log, _ := n.tryKubectl("logs", "pod/kaas-0")
			return strings.Contains(log, "kubectl delete lease kaas-controller")
		})
		n.kubectl("delete", "lease/kaas-controller")
		n.eventually("the resource says that the data is missing", func() bool {
			return n.get("kafkatopic/orders", `{.status.conditions[?(@.type=="Ready")].reason}`) == "DataMissing"
		})
		n.eventually("the cluster says so too", func() bool {
			return n.get("kafkacluster/kaas", `{.status.conditions[?(@.type=="Ready")].reason}`) == "DataMissing"
		})
		if n.exists("orders") {
			t.Error("an empty topic was made in the place of the old one")
		}
		n.kubectl("scale", "statefulset/kaas", "--replicas=0")
		n.eventually("no broker is left", func() bool { return n.get("pod/kaas-0", "{.metadata.name}") == "" })
		if err := os.RemoveAll(volume); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(volume+".away", volume); err != nil {
			t.Fatal(err)
		}
		n.kubectl("scale", "statefulset/kaas", "--replicas=1")
		n.ready("orders")
		n.expect("orders", "two")
	})
}

// TestDeletedCRD deletes the kind KafkaTopic, and with it the resources of all namespaces.
func TestDeletedCRD(t *testing.T) {
	testtier.Nightly(t)
	n := newNamespace(t, "deleted-crd")
	n.install()
	n.apply(orders)
	id := n.ready("orders")
	n.write("orders", "one")
	n.kubectl("delete", "crd", "kafkatopics.kaas.rs")
	n.expect("orders", "one")
	n.kubectl("create", "-f", filepath.Join(os.Getenv("KAAS_LIVE_CHART"), "crds", "kaas.rs_kafkatopics.yaml"))
	if again := n.ready("orders"); again != id {
		t.Errorf("the resource is back with the id %s and not %s", again, id)
	}
	n.expect("orders", "one")
}

// A namespace is deleted under a running broker. Its volume and its manifests come back in another
// one, as after a restore: every resource has a new UID.
func TestRestoreOfADeletedNamespace(t *testing.T) {
	testtier.Nightly(t)
	inParallel(t)
	lost := newNamespace(t, "lost")
	lost.install()
	lost.apply(orders)
	id := lost.ready("orders")
	lost.write("orders", "one")
	volume := lost.get("pvc/kaas-data", "{.spec.volumeName}")
	lost.kubectl("patch", "pv", volume, "-p", `{"spec": {"persistentVolumeReclaimPolicy": "Retain"}}`)
	t.Cleanup(func() { // or the volume would outlive the tests
		_, _ = lost.tryKubectl("patch", "pv", volume, "-p", `{"spec": {"persistentVolumeReclaimPolicy": "Delete"}}`)
	})
	lost.kubectl("delete", "namespace", lost.name)

	n := newNamespace(t, "restored")
	n.kubectl("patch", "pv", volume, "--type", "json", "-p", `[{"op": "remove", "path": "/spec/claimRef"}]`)
	n.apply(fmt.Sprintf(`
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: restored}
spec: {volumeName: %s, accessModes: %s, resources: {requests: {storage: 1Mi}}}
`, volume, n.get("pv/"+volume, "{.spec.accessModes}")))
	n.apply(orders)
	n.install("storage.existingClaim=restored")
	if again := n.ready("orders"); again != id {
		t.Errorf("the topic is back with the id %s and not %s", again, id)
	}
	n.expect("orders", "one")
}

// in is the same namespace for a part of the test.
func (n *namespace) in(t *testing.T) *namespace {
	t.Cleanup(func() {
		if t.Failed() {
			n.describe()
		}
	})
	return &namespace{t: t, name: n.name}
}

// expect compares the records of a topic of any number of partitions with these.
func (n *namespace) expect(topic string, want ...string) {
	n.t.Helper()
	var got []string
	for _, values := range n.read(topic) {
		got = append(got, values...)
	}
	if strings.Join(got, " ") != strings.Join(want, " ") {
		n.t.Errorf("%s holds %q, want %q", topic, got, want)
	}
}
