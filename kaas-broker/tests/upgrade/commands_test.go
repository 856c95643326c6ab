package upgrade

import (
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

func TestCommandOfAnotherReleaseSaysWhatToUpgrade(t *testing.T) {
	harness.NeedKaas(t)
	released, current := harness.LastRelease(t).Binary(t), harness.Binary(t)
	c := harness.StartCluster(t, 2, harness.Options{Binary: released})
	run := func(program, line string) (string, int) {
		result := harness.Command{Program: program, Arguments: append(strings.Fields(line), "-b", c.Bootstrap())}.Try(t)
		return result.Output + result.Errors, result.Status
	}
	refused := func(program, advice string, lines ...string) {
		t.Helper()
		for _, line := range lines {
			if output, status := run(program, line); status != 1 || !strings.Contains(output, advice) {
				t.Errorf("kaas %s exits with %d, and does not say %q:\n%s", line, status, advice, output)
			}
		}
	}
	if output, status := run(released, "topics create orders"); status != 0 {
		t.Fatal(output)
	}
	onTheController := []string{"snapshots create nightly", "topics clone orders copy", "topics list --deleted", "mirror list"}
	all := append([]string{"brokers drain 1", "repair-partition orders 0", "clients close --user ada"}, onTheController...)
	refused(current, "upgrade all brokers", append(all, "status", "brokers")...)

	// The new broker forwards to the old controller.
	follower := c.Follower(t)
	follower.Stop(t)
	follower.ResumeAs(t, current)
	c.Settle(t)
	refused(current, "upgrade all brokers", onTheController...)

	c.RollTo(t, current, func() {})
	refused(released, "upgrade it", append(all, "status")...)
	for line, unwanted := range map[string]string{"snapshots list": "nightly", "topics list": "copy", "brokers": "drained"} {
		if output, status := run(current, line); status != 0 || strings.Contains(output, unwanted) {
			t.Errorf("kaas %s exits with %d:\n%s", line, status, output)
		}
	}
}
