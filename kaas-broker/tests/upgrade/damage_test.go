package upgrade

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// A repair during a rollback must leave nothing that this build takes for damage.
func TestLastReleaseRepairsAPartitionWithKnownDamage(t *testing.T) {
	harness.NeedKaas(t)
	dir := t.TempDir()
	broker := harness.Start(t, harness.Options{Dir: dir})
	kaas := func(line string, status int, want string) {
		t.Helper()
		result := harness.Command{Program: broker.Program(), Arguments: append(strings.Fields(line), "-b", broker.Bootstrap())}.Try(t)
		if result.Status != status || !strings.Contains(result.Output, want) {
			t.Fatalf("kaas %s does not print %q: %+v", line, want, result)
		}
	}
	kaas("produce -t orders one", 0, "")
	kaas("produce -t orders two", 0, "")
	broker.Stop(t)
	files, _ := filepath.Glob(filepath.Join(dir, "orders", "*", "0", "*.log"))
	content, err := os.ReadFile(files[0])
	must.Succeed(t, err)
	content[65] ^= 1
	must.Succeed(t, os.WriteFile(files[0], content, 0o600))

	broker.ResumeAs(t, harness.Binary(t))
	kaas("consume -t orders --from-beginning --max-messages 1", 1, "")
	broker.Stop(t)
	broker.ResumeAs(t, harness.Binary(t))
	kaas("produce -t orders three", 0, "")
	kaas("status", 1, "partition orders-0 is damaged")
	broker.Stop(t)

	broker.ResumeAs(t, harness.LastRelease(t).Binary(t))
	kaas("produce -t orders four", 0, "")
	kaas("repair-partition orders 0", 0, "repaired")
	broker.Stop(t)

	broker.ResumeAs(t, harness.Binary(t))
	kaas("consume -t orders --from-beginning --max-messages 3", 0, "two\nthree\nfour\n")
	kaas("status", 0, "")
}
