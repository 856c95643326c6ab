package live

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// sameDirectory takes the path and the namespace.
const sameDirectory = `
apiVersion: v1
kind: PersistentVolume
metadata: {name: %[2]s}
spec: {storageClassName: "", accessModes: [ReadWriteOnce], capacity: {storage: 10Gi}, hostPath: {path: %[1]q}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: same}
spec: {storageClassName: "", volumeName: %[2]s, accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}
`

func TestSecondReleaseStaysRefused(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "mounts the folder of a volume twice")
	inParallel(t)
	first, second := newNamespace(t, "first-release"), newNamespace(t, "second-release")
	first.install()
	first.apply(orders)
	first.ready("orders")
	first.write("orders", "one")
	second.apply(fmt.Sprintf(sameDirectory, first.get("pv/"+first.get("pvc/kaas-data", "{.spec.volumeName}"), "{.spec.hostPath.path}"), second.name))
	install := func(values string) {
		t.Helper()
		if _, err := run("", "helm", "upgrade", "--install", "kaas", os.Getenv("KAAS_LIVE_CHART"), "--namespace", second.name,
			"--set-string", imageValues(os.Getenv("KAAS_LIVE_IMAGE")), "--set", smallRequests, "--set", "storage.existingClaim=same"+values); err != nil {
			t.Fatal(err)
		}
	}
	takeOver := "storage.takeOverFrom=" + first.name + "/kaas"
	awaitRefusal := func(text string) {
		t.Helper()
		second.eventually("the broker says that its directory "+text, func() bool {
			log, _ := second.tryKubectl("logs", "kaas-0")
			return strings.Contains(log, text) && strings.Contains(log, takeOver)
		})
	}
	install("")
	awaitRefusal("is in use")

	first.kubectl("scale", "statefulset/kaas", "--replicas=0")
	first.awaitRemoval("kaas-0")
	second.kubectl("delete", "pod/kaas-0")
	awaitRefusal("was in use")
	first.kubectl("scale", "statefulset/kaas", "--replicas=1")
	first.expect("orders", "one")

	first.kubectl("scale", "statefulset/kaas", "--replicas=0")
	first.awaitRemoval("kaas-0")
	install("," + takeOver)
	second.kubectl("delete", "pod/kaas-0", "--ignore-not-found") // a StatefulSet may not replace a pod that was never ready
	second.ready("orders")
	second.expect("orders", "one")
}

// Like Velero, the test restores the annotations and the spec.
func TestRestoreOntoAnEmptyClaimWarns(t *testing.T) {
	testtier.Nightly(t)
	inParallel(t)
	original, n := newNamespace(t, "exported"), newNamespace(t, "without-status")
	original.install()
	original.apply(orders)
	id := original.ready("orders")
	n.apply(fmt.Sprintf("apiVersion: kaas.rs/v1alpha1\nkind: KafkaTopic\nmetadata: {name: orders, annotations: %s}\nspec: %s",
		original.kubectl("get", "kafkatopic/orders", "-o", "jsonpath={.metadata.annotations}"), original.kubectl("get", "kafkatopic/orders", "-o", "jsonpath={.spec}")))
	n.install()
	n.ready("orders")
	awaitWarning := func(want bool) {
		t.Helper()
		const condition = `{.status.conditions[?(@.type=="RecordsMissing")].status}`
		n.eventually(fmt.Sprint("the topic, the cluster and kaas status warn: ", want), func() bool {
			if (n.get("kafkatopic/orders", condition) == "True") != want || (n.get("kafkacluster/kaas", condition) == "True") != want {
				return false
			}
			status, err := n.tryKubectl("exec", "kaas-0", "--", "/kaas", "status")
			return err == nil && strings.Contains(status, "lacks its earlier records") == want
		})
	}
	awaitWarning(true)
	n.write("orders", "new")
	n.kubectl("delete", "pod/kaas-0")
	awaitWarning(true)
	n.kubectl("annotate", "kafkatopic.kaas.rs", "orders", "served.kaas.rs/"+id+"-")
	awaitWarning(false)
}
