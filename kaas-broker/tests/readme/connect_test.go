package readme

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

func TestRecipeConnect(t *testing.T) {
	needJVMs(t)
	harness.Find(t, "curl")
	kaas := startSecuredKaas(t, authorizing())
	r := openRecipe(t, "connect.md#Kafka Connect", "localhost:9092", kaas.sasl, "localhost:8083", harness.FreeAddress(t))
	r.write("admin.properties", kaas.admin)
	r.run("users add", "chmod", "for p in", "plugin.path", "> in.txt")
	worker := r.start("connect-distributed.sh")
	r.repeat("FileStreamSource")
	r.repeat("FileStreamSink")
	r.repeat("cat out.txt")

	// The connectors and their offsets exist only in kaas's topics.
	worker.Terminate(t, recipeTimeout)
	kaas.Kill(t)
	kaas.Resume(t)
	r.shell("echo again >> in.txt").Run(t)
	r.start("connect-distributed.sh")
	harness.Eventually(t, recipeTimeout, func() error {
		text, err := os.ReadFile(filepath.Join(r.dir, "out.txt"))
		if err == nil && string(text) != "hello\nagain\n" {
			return fmt.Errorf("out.txt has %q", text)
		}
		return err
	})
}
