package schema

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/apiserver"
)

// checkExamples has the server validate deploy/examples, in a namespace with the strictest Pod
// Security. Strimzi's kinds are validated only if KAAS_STRIMZI_CRDS names a file or folder with its
// CRDs.
func checkExamples(t *testing.T, server *apiserver.Server) {
	files, err := filepath.Glob(apiserver.Repository + "/deploy/examples/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("found no examples: %v", err)
	}
	strimzi := os.Getenv("KAAS_STRIMZI_CRDS")
	if strimzi != "" {
		server.MustKubectl(t, "", "apply", "--server-side", "-f", strimzi)
		server.MustKubectl(t, "", "wait", "--for=condition=Established", "--timeout=60s", "-f", strimzi)
	}
	server.MustKubectl(t, "", "create", "namespace", "examples")
	server.MustKubectl(t, "", "label", "namespace", "examples", "pod-security.kubernetes.io/warn=restricted")
	for _, file := range files {
		content, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for document := range strings.SplitSeq(string(content), "\n---\n") {
			if strimzi != "" || !strings.Contains(document, "apiVersion: kafka.strimzi.io/") {
				t.Log(server.MustKubectl(t, document, "create", "--namespace", "examples", "--dry-run=server", "--validate=strict", "--warnings-as-errors", "-f", "-"))
			}
		}
	}
}
