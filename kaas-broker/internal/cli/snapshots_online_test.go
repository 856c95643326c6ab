package cli_test

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestCreateListAndDeleteSnapshots(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("data directories need Linux")
	}
	t.Parallel()
	data, cluster, bulk := t.TempDir(), t.TempDir(), t.TempDir()
	b, _ := serve(t, nil, config.Input{Args: []string{
		"--data-dir", data, "--cluster-dir", cluster, "--log-dirs", "bulk=" + bulk, "--override", "kaas.storage.reserve.bytes=0",
		"--override", "authorizer.class.name=" + config.StandardAuthorizer, "--override", "super.users=User:ANONYMOUS",
	}})
	sh := clitest.NewShell(t, b.Addr("PLAINTEXT").String())
	sh.Await("status", 0, "bulk", "!SNAPSHOT", "!Last backup")
	sh.Expect("topics create orders --partitions 2", 0)
	sh.Expect("produce -t orders first", 0)

	sh.Expect("snapshots create nightly --dry-run", 0, "snapshot nightly: would be created (dry run)")
	sh.Expect("snapshots delete nightly --dry-run", 1, "no such snapshot")
	directories := strings.Fields(sh.Expect("snapshots create nightly --keep 2h", 0).Stdout)
	for i, volume := range []string{cluster, data, bulk} {
		if want := filepath.Join(volume, ".kaas-snapshots", "nightly"); len(directories) != 3 || directories[i] != want {
			t.Fatalf("printed %q, want %s at %d", directories, want, i)
		}
		if _, err := os.Stat(filepath.Join(directories[i], "inventory.json")); err != nil {
			t.Error(err)
		}
	}
	sh.Expect("snapshots create nightly", 1, "snapshot nightly: a snapshot of this name exists; delete it, or add --replace")
	sh.Expect("snapshots create nightly --replace -o json", 0, `"name": "nightly", "id": "`, `"partitions": 2`)
	sh.Expect("snapshots create nightly --dry-run", 1, "add --replace")
	sh.Expect("snapshots create nightly --replace --dry-run", 0, "would be created", "snapshot of this name: created 2", "removed")
	sh.Expect("snapshots create other --replace --dry-run", 0, "would be created", "!removed")
	sh.Expect("snapshots delete nightly --backed-up --dry-run", 0, "would be deleted", "warning: without --id")
	sh.Expect("snapshots delete nightly --backed-up --id earlier --dry-run", 1, "has replaced the one with this id")
	sh.Expect("snapshots delete nightly --backed-up --id earlier", 1, "has replaced the one with this id", "!warning")
	sh.Expect("snapshots", 0, "SNAPSHOT CREATED EXPIRES PARTITIONS SIZE nightly 20", "!EXCLUSIVE", "!Last backup")
	sh.Expect("snapshots --sizes", 0, "SIZE EXCLUSIVE nightly")
	sh.Expect("snapshots list --sizes -o json", 0, `"exclusiveBytes"`, "!creations")
	sh.Expect("status", 0, "SIZE nightly")

	sh.Expect("users add ada --password-file '"+write(t, "secret")+"'", 0)
	ada := clitest.NewShell(t, b.Addr("SASL_PLAINTEXT").String())
	ada.Environ = append(ada.Environ, "KAAS_CLIENT_USERNAME=ada", "KAAS_CLIENT_PASSWORD=secret")
	ada.Await("snapshots list", 1, "CLUSTER_AUTHORIZATION_FAILED", "Describe to list them", "!nightly")
	sh.Expect("acls create ada --allow 'describe cluster'", 0)
	ada.Await("snapshots list", 0, "nightly")
	ada.Expect("snapshots create mine", 1, "needs an ACL for Alter on the cluster")
	ada.Expect("snapshots delete nightly", 1, "needs an ACL for Alter on the cluster")
	sh.Expect("acls create ada --allow 'alter cluster'", 0)

	ada.Await("snapshots delete nightly --backed-up", 0, "snapshot nightly: deleted")
	for _, directory := range directories {
		if _, err := os.Stat(directory); !os.IsNotExist(err) {
			t.Errorf("%s after the deletion: %v", directory, err)
		}
	}
	sh.Expect("status", 0, "Last backup: 20", "!nightly")
	sh.Expect("snapshots delete nightly --backed-up", 1, "has expired or was deleted")
	sh.Expect("snapshots delete nightly", 1, "no such snapshot")
	sh.Expect("snapshots delete nightly --if-exists", 0, "unchanged")
	sh.Expect("consume -t orders --from-beginning --max-messages 1", 0, "first")
}

func TestSnapshotsRefuseBadInput(t *testing.T) {
	t.Parallel()
	b, _ := serve(t, nil, config.Input{})
	sh := clitest.NewShell(t, b.Addr("PLAINTEXT").String())
	for _, name := range []string{"a/b", "..", ".attempt.x", "'a b'", "é", strings.Repeat("a", 65)} {
		sh.Expect("snapshots create "+name, 2, "invalid snapshot name")
		sh.Expect("snapshots delete "+name, 2, "invalid snapshot name")
	}
	sh.Expect("snapshots create", 2, "which snapshot name?")
	sh.Expect("snapshots create a b", 2, "unexpected argument")
	sh.Expect("snapshots create a --keep 0", 2, "above 0")
	sh.Expect("snapshots delete a --backed-up --if-exists", 2, "cannot go with")
	sh.Expect("snapshots create a", 1, "keeps its records in memory")
}
