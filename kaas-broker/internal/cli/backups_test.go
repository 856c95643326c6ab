package cli_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestBackupsRefuseBadInput(t *testing.T) {
	t.Parallel()
	b, _ := serve(t, nil, config.Input{})
	sh := clitest.NewShell(t, b.Addr("PLAINTEXT").String())
	sh.Expect("backups", 2, "want create or adopt")
	sh.Expect("backups craete", 2, "did you mean kaas backups create")
	sh.Expect("backups create nightly", 2, "unexpected argument")
	sh.Expect("backups create --host ''", 2, "want a name")
	sh.Expect("backups adopt --host a,b", 2, "without commas")
	sh.Expect("backups create --keep-daily -1", 2, "--keep-daily")
	sh.Expect("backups create --keep-within -1h", 2, "--keep-within")
	sh.Expect("backups create --read-back 10%", 2, "want a size")
	sh.Expect("backups create --host a.unverified", 2, "is reserved")
	sh.Expect("backups create --snapshot a/b", 2, "invalid snapshot name")
	sh.Expect("backups create --share 0", 2, "want a percentage")
	sh.Expect("backups create --time-limit 0", 2, "above 0")
	sh.Expect("snapshots delete a --backed-up --id ''", 2, "--id is empty")
	sh.Expect("backups create", 1, "keeps its records in memory")
}
