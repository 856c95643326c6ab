package cli_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestCloneGivesNoNewAccess(t *testing.T) {
	t.Parallel()
	b, _ := serve(t, nil, config.Input{Args: []string{
		"--data-dir", t.TempDir(), "--override", "kaas.storage.reserve.bytes=0",
		"--override", "authorizer.class.name=" + config.StandardAuthorizer, "--override", "super.users=User:ANONYMOUS",
	}})
	admin, ada := clitest.NewShell(t, b.Addr("PLAINTEXT").String()), clitest.NewShell(t, b.Addr("SASL_PLAINTEXT").String())
	ada.Environ = append(ada.Environ, "KAAS_CLIENT_USERNAME=ada", "KAAS_CLIENT_PASSWORD=a long password")
	admin.Await("produce -t pay-1 one", 0)
	admin.Expect("users add ada --allow 'read topic pay-1' --allow 'create topic *' --password-file '"+write(t, "a long password")+"'", 0)
	ada.Expect("topics clone pay-1 copy --dry-run", 1, "Write on its target")
	ada.Expect("topics clone pay-1 copy", 1, "Write on its target")
	admin.Expect("acls create ada --allow 'write topic *'", 0)
	ada.Expect("topics clone pay-1 copy", 0, "!denies")

	admin.Expect("topics create empty", 0)
	ada.Expect("topics clone pay-1 empty", 1, "already exists")
	admin.Expect("acls create ada --allow 'delete topic empty' --allow 'read topic empty' --allow 'read group mine'", 0)
	admin.Expect("groups reset-offsets mine -t pay-1 --to 1", 0)
	admin.Expect("groups reset-offsets theirs -t pay-1 --to 1", 0)
	ada.Expect("topics clone pay-1 empty --groups", 1, "empty: created", "group mine: altered", "lacks an ACL for Read on 1", "!theirs")
	admin.Expect("groups describe mine -o json", 0, `"topic": "empty"`)
	admin.Expect("groups describe theirs -o json", 0, `!"topic": "empty"`)

	admin.Expect("acls create eve --deny 'read topic pay*'", 0)
	ada.Expect("topics clone pay-1 pay-2", 0, "!denies")
	ada.Expect("topics clone pay-1 open --dry-run", 0, "denies access to pay-1", "!eve")
	ada.Expect("topics clone pay-1 open", 0, "denies access to pay-1", "!eve")
}
