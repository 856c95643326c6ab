package live

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

func TestJobsOfASecondReleaseStayRefused(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "mounts the folder of a volume twice")
	inParallel(t)
	first, second := newNamespace(t, "first-jobs"), newNamespace(t, "second-jobs")
	first.install("operator.enabled=false")
	first.apply(orders)
	first.ready("orders")
	first.write("orders", "one")
	folder := first.get("pv/"+first.get("pvc/kaas-data", "{.spec.volumeName}"), "{.spec.hostPath.path}")
	second.apply(fmt.Sprintf(sameDirectory, folder, second.name))
	const stopped = "broker.replicaCount=0,"
	install := func(n *namespace, values string) {
		t.Helper()
		if n == second {
			values += ",storage.existingClaim=same"
		}
		if _, err := run("", "helm", "upgrade", "--install", "kaas", os.Getenv("KAAS_LIVE_CHART"), "--namespace", n.name,
			"--set-string", imageValues(os.Getenv("KAAS_LIVE_IMAGE")), "--set", smallRequests, "--set", "operator.enabled=false,"+values); err != nil {
			t.Fatal(err)
		}
	}
	takeOver := "storage.takeOverFrom=" + first.name + "/kaas"
	install(second, "broker.replicaCount=1")
	second.eventually("the broker is refused", func() bool {
		log, _ := second.tryKubectl("logs", "kaas-0")
		return strings.Contains(log, takeOver)
	})
	install(second, "broker.replicaCount=0")
	second.awaitRemoval("kaas-0")
	first.kubectl("scale", "statefulset/kaas", "--replicas=0")
	first.awaitRemoval("kaas-0")

	before := checksums(t, folder)
	second.kubectl("create", "secret", "generic", "restic")
	for _, job := range [][2]string{
		{"rotate-keys", "storage.rotateKeys=true"},
		{"repair", "storage.repair=true"},
		{"restore", "backup.restore=latest,backup.existingSecret=restic"},
		{"move", "storage.controlPlane.enabled=true,storage.controlPlane.move=true"},
	} {
		install(second, stopped+job[1])
		if result := second.jobResult(job[0]); !strings.Contains(result, takeOver) {
			t.Fatalf("the Job %s was not refused: %s", job[0], result)
		}
	}
	if after := checksums(t, folder); !maps.Equal(before, after) {
		t.Errorf("the files were %v, and are %v", before, after)
	}

	install(first, stopped+"storage.rotateKeys=true")
	if result := first.jobResult("rotate-keys"); !strings.HasPrefix(result, "Succeeded") {
		t.Errorf("the first release's own Job: %s", result)
	}
	install(first, "broker.replicaCount=1")
	first.expect("orders", "one")
}

// jobResult waits for the end of a Job's pod, and returns its phase and its containers' messages.
func (n *namespace) jobResult(job string) (result string) {
	n.t.Helper()
	const path = `jsonpath={.items[*].status.phase} {.items[*].status..terminated.message}`
	n.eventually("the Job "+job+" has ended", func() bool {
		result, _ = n.tryKubectl("get", "pods", "--selector", "job-name=kaas-"+job, "-o", path)
		return strings.HasPrefix(result, "Succeeded") || strings.HasPrefix(result, "Failed")
	})
	return result
}

// checksums returns those of all files below a folder, by their paths.
func checksums(t *testing.T, folder string) map[string]string {
	t.Helper()
	sums := map[string]string{}
	err := filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			sums[strings.TrimPrefix(path, folder)] = fmt.Sprintf("%.4x", sha256.Sum256([]byte(read(t, path))))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return sums
}
