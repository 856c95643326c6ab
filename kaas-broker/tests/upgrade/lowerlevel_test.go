package upgrade

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// This follows both ways of docs/operate/upgrade.md from a lower format level.
func TestClusterOfTheLastReleaseAtALowerLevel(t *testing.T) {
	harness.NeedKaas(t)
	released, current, dir := harness.LastRelease(t).Binary(t), harness.Binary(t), t.TempDir()
	c := harness.StartCluster(t, 2, harness.Options{Binary: released, Dir: dir})
	command := func(program, line string) harness.Command {
		return harness.Command{Program: program, Arguments: append(strings.Fields(line), "-b", c.Bootstrap())}
	}
	expect := func(output, want string) {
		t.Helper()
		if !strings.Contains(output, want) {
			t.Fatalf("got %q, want %q", output, want)
		}
	}
	identity := func() string {
		content, err := os.ReadFile(filepath.Join(dir, "__cluster", "cluster.json"))
		must.Succeed(t, err)
		return string(content)
	}
	command(released, "topics create orders").Run(t)
	command(released, "produce -t orders first").Run(t)
	command(released, "format-level set 1").Run(t)

	before := identity()
	refused := harness.Command{Program: current, Arguments: []string{
		"--data-dir", dir, "--node-id", "3", "--health-addr", "off",
		"--listeners", "PLAINTEXT://" + harness.FreeAddress(t), "--peer-listener", harness.FreeAddress(t),
	}}.Try(t)
	expect(refused.Errors+refused.Output, "start the previous release here again")
	expect(identity(), before)

	// The first way raises the level before the upgrade.
	command(current, "format-level set 5").Run(t)
	upgraded := c.Follower(t)
	upgraded.Stop(t)
	upgraded.ResumeAs(t, current)
	c.Settle(t)
	lowering := command(released, "format-level set 4").Try(t)
	expect(lowering.Errors+lowering.Output, "has the setting kaas.format.level=5")
	expect(identity(), `"level":5,"target":5`)

	// The second way stops all brokers.
	upgraded.Stop(t)
	upgraded.ResumeAs(t, released)
	c.Settle(t)
	command(released, "format-level set 2").Run(t)
	command(released, "produce -t orders second").Run(t)
	for _, b := range c.Brokers {
		b.Kill(t)
		b.SetBinary(current)
	}
	c.Resume(t)
	c.Settle(t)
	expect(identity(), `"level":5,"target":5`)

	// The last release also runs on what the migration has left.
	c.RollTo(t, released, func() { expect(command(current, "consume -t orders -e").Run(t), "first\nsecond") })
}
