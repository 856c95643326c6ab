package upgrade

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// A release must drop the manifest's segment table, which its writes would outdate.
func TestReleasesAlternateOnASegmentTable(t *testing.T) {
	harness.NeedKaas(t)
	const release harness.Release = "a9c7a3a1d24fdeb4725cc5a6addd048e58ee1e52" // the last without the table
	broker := harness.Start(t, harness.Options{Rollback: true, Dir: t.TempDir()})
	kaas := func(line string) string {
		t.Helper()
		result := harness.Command{Program: harness.Binary(t), Arguments: append(strings.Fields(line), "-b", broker.Bootstrap())}.Try(t)
		if result.Status != 0 {
			t.Fatalf("kaas %s: %+v", line, result)
		}
		return result.Output
	}
	kaas("topics create orders -p 1 -c segment.bytes=200")
	want := ""
	for round := range 6 {
		for i := range 3 {
			value := fmt.Sprintf("%d-%d", round, i)
			kaas("produce -t orders " + value)
			want += value + "\n"
		}
		if got := kaas(fmt.Sprint("consume -t orders --from-beginning --max-messages ", 3*round+3)); !strings.Contains(got, want) {
			t.Fatalf("round %d reads %q", round, got)
		}
		if round == 2 || round == 3 {
			broker.Kill(t)
		} else {
			broker.Stop(t)
		}
		names, err := filepath.Glob(filepath.Join(broker.Dir(), "orders", "*", "0", "manifest.*"))
		if err != nil || len(names) == 0 {
			t.Fatalf("no manifest: %v", err)
		}
		manifest, err := os.ReadFile(names[len(names)-1])
		must.Succeed(t, err)
		current, next := round%2 == 0, harness.Binary(t)
		if bytes.Contains(manifest, []byte(`"segments"`)) != current {
			t.Fatalf("round %d leaves %s", round, manifest)
		}
		if current {
			next = release.Binary(t)
		}
		broker.ResumeAs(t, next)
	}
}
