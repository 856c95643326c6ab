package cli_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestOnlyARepairStopsTheExpiryOfADeletedTopic(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	flags := "--data-dir " + dir + " --override kaas.storage.reserve.bytes=0 --override kaas.topic.soft.delete.ms=3600000"
	start := func() (*clitest.Shell, func()) {
		b, stop := serve(t, nil, config.Input{Args: strings.Fields(flags)})
		return clitest.NewShell(t, b.Addr("PLAINTEXT").String()), stop
	}
	sh, stop := start()
	sh.Await("topics create orders -c retention.ms=60000000", 0)
	sh.Expect("topics clone orders copy", 0)
	sh.Expect("topics delete copy", 0)
	sh.Expect("topics list --deleted", 0, "copy", "!paused")
	sh.Expect("status", 0, "!does not expire")
	stop()

	// The cluster directory goes back to before the clone was restored and written to.
	cluster, backup := filepath.Join(dir, "__cluster"), filepath.Join(t.TempDir(), "backup")
	must.Succeed(t, os.CopyFS(backup, os.DirFS(cluster)))
	sh, stop = start()
	sh.Await("topics restore copy", 0)
	sh.Expect("topics alter copy -c retention.ms=-1", 0)
	sh.Expect("produce -t copy one", 0)
	stop()
	must.Succeed(t, os.RemoveAll(cluster))
	must.Succeed(t, os.Rename(backup, cluster))
	sh.Expect("repair-volumes "+flags, 0, "is soft-deleted, and does not expire")
	sh, _ = start()
	sh.Await("topics list --deleted", 0, "copy", "1 paused")
	sh.Expect("topics list --deleted -o json", 0, `"paused": true`)
	sh.Await("status", 0, "soft-deleted topic copy does not expire")
	sh.Expect("topics restore copy", 0)
	sh.Expect("topics delete copy", 0)
	sh.Expect("topics list --deleted", 0, "copy", "!paused")
}
