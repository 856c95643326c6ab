package readme

import (
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

func TestRecipeSchemaRegistry(t *testing.T) {
	needJVMs(t)
	harness.Find(t, "curl")
	harness.Find(t, "mvn")
	harness.Find(t, "python3")
	kaas := harness.Start(t, harness.Options{})
	_, port, _ := strings.Cut(harness.FreeAddress(t), ":")
	r := openRecipe(t, "schema-registry.md", "localhost:9092", kaas.Bootstrap(), "8081", port)
	r.run("mvn")
	registry := r.start("runner.jar")
	r.run("pip install")
	r.repeat("curl")
	r.run("orders.py write", "orders.py read")

	// The reader has no schema of its own: it decodes only if the record and the schema survive.
	registry.Terminate(t, recipeTimeout)
	kaas.Kill(t)
	kaas.Resume(t)
	r.start("runner.jar")
	r.repeat("orders.py read")
}
