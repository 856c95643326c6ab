package schema

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/apiserver"
)

// The tests of the command line keep this file equal to what kaas export prints.
const exported = apiserver.Repository + "/kaas-broker/internal/cli/testdata/export.yaml"

func TestKubectlAcceptsAnExport(t *testing.T) {
	server := apiserver.Start(t)
	server.MustKubectl(t, "", "apply", "--server-side", "-f", definitions)
	server.MustKubectl(t, "", "wait", "--for=condition=Established", "--timeout=60s", "-f", definitions)
	server.MustKubectl(t, "", "apply", "-f", exported)
}
