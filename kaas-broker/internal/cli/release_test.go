package cli_test

import (
	"path/filepath"
	"testing"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestCommandsOfASecondReleaseStayRefused(t *testing.T) {
	t.Parallel()
	data, own := t.TempDir(), t.TempDir()
	const advice = "storage.takeOverFrom=production/kaas"
	_, stop := serveWith(t, broker.Options{Deployment: "production/kaas"},
		config.Input{Args: []string{"--data-dir", data, "--override", "kaas.storage.reserve.bytes=0"}})
	pod := func(release string, variables ...string) *clitest.Shell {
		sh := clitest.NewShell(t, "")
		sh.Environ = append([]string{"KAAS_RELEASE=" + release, "KAAS_RELEASE_DIRS=" + own + string(filepath.ListSeparator) + data}, variables...)
		return sh
	}
	pod("production/kaas").Expect("version", 0)
	pod("staging/kaas").Expect("version", 1, "is in use", advice)
	pod("staging/kaas", "KAAS_TAKE_OVER_FROM=production/kaas").Expect("version", 1, "is in use")

	stop()
	for _, command := range []string{
		"rotate-keys --data-dir " + data, "repair-volumes --data-dir " + data, "move-cluster-dir --wait " + data + "/__cluster " + own,
		"snapshots restore " + own + " --data-dir " + data, "backups create", "backups adopt", "topics restore orders --backup latest",
	} {
		pod("staging/kaas").Expect(command, 1, "was in use", advice)
	}
	dryRun := "rotate-keys --dry-run --data-dir " + data
	pod("production/kaas").Expect(dryRun, 0, "would be replaced")
	pod("staging/kaas", "KAAS_TAKE_OVER_FROM=other/kaas").Expect(dryRun, 1, advice)
	pod("staging/kaas", "KAAS_TAKE_OVER_FROM=production/kaas").Expect(dryRun, 0, "would be replaced")
}
