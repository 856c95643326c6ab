package live

import (
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// logs is bound to one volume of the pool.
const logs = `
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: logs}
spec: {partitions: 3, storage: {volumes: [fast]}}
`

// misplaced names a volume that is not there.
const misplaced = `
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: misplaced}
spec: {storage: {volumes: [fats]}}
`

// TestVolumes moves a topic from one volume of the pool to another while an application writes.
// Then `helm test` checks each volume, under a ResourceQuota.
func TestVolumes(t *testing.T) {
	testtier.Nightly(t)
	inParallel(t)
	n := newNamespace(t, "volumes")
	n.limitRequests()
	n.install(sharedStorage(), "broker.replicaCount=2", "broker.minReadySeconds=1",
		"storage.pool[0].name=fast", "storage.pool[0].size=1Gi", "storage.pool[0].defaultEligible=false",
		"storage.pool[1].name=bulk", "storage.pool[1].size=1Gi")
	n.apply(logs)
	n.ready("logs")
	if volume := n.get("kafkatopic/logs", "{.status.volume}"); volume != "fast" {
		t.Errorf("the topic lies on %q", volume)
	}
	l := n.startLoad(t, "logs")
	l.goesOn()
	n.kubectl("annotate", "kafkatopic/logs", "kaas.rs/migrate-to-volume=bulk")
	n.eventually("all partitions are on the volume bulk", func() bool {
		return n.get("kafkatopic/logs", "{.status.volume} {.status.partitionsToMove} {.status.partitionsOutsideSpec}") == "bulk  3"
	})
	l.goesOn()
	l.end()
	if warning := n.get("kafkatopic/logs", `{.status.conditions[?(@.type=="Warning")].message}`); !strings.Contains(warning, "remove the annotation") {
		t.Errorf("the status does not say that the annotation can go: %q", warning)
	}
	n.kubectl("annotate", "kafkatopic/logs", "kaas.rs/migrate-to-volume-")

	n.apply(misplaced)
	n.eventually("the status says that there is no such volume", func() bool {
		return n.get("kafkatopic/misplaced", `{.status.conditions[?(@.type=="Ready")].reason}`) == "InvalidVolumeBinding"
	})
	if message := n.get("kafkatopic/misplaced", `{.status.conditions[?(@.type=="Ready")].message}`); !strings.Contains(message, "fast") {
		t.Errorf("the status does not name the volumes that there are: %q", message)
	}
	if _, err := n.run("", "helm", "test", "kaas", "--namespace", n.name, "--timeout", waitTimeout.String()); err != nil {
		t.Error(err)
	}
}
