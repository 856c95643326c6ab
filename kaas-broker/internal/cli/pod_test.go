package cli_test

import (
	"slices"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestDefaultConnectionYieldsToTheUsersChoice(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	b, _ := serve(t, nil, config.Input{Args: []string{"--data-dir", dir, "--override", "authorizer.class.name=" + config.StandardAuthorizer}})
	open := b.Addr("PLAINTEXT").String()
	pod := []string{"KAAS_DEFAULT_CONNECTION=--data-dir " + dir + " --bootstrap-server " + b.Addr("SASL_PLAINTEXT").String()}
	with := func(variables ...string) *clitest.Shell {
		sh := clitest.NewShell(t, "")
		sh.Environ = slices.Concat(pod, variables)
		return sh
	}
	with().Await("topics create orders --if-not-exists", 0)
	with().Expect("produce -t orders hello", 0)
	with().Expect("consume -t orders -e", 0, "hello")
	with().Expect("produce -t orders x --data-dir '"+dir+"' -b "+open, 1, "leave out --data-dir")
	with().Expect("snapshots", 0)
	with().Expect("topics -b "+open, 0, "!orders")
	with("KAAS_BOOTSTRAP_SERVER="+open).Expect("topics", 0, "!orders")

	// A malformed variable shows whether it is read, and the malformed properties prevent a
	// connection.
	pod = []string{"KAAS_DEFAULT_CONNECTION=--dry-run true"}
	file := write(t, "security.protocol=none")
	with().Expect("topics", 2, "KAAS_DEFAULT_CONNECTION: want")
	with().Expect("topics --command-config '"+file+"'", 1, "want PLAINTEXT")
	with("KAAS_COMMAND_CONFIG="+file).Expect("topics", 1, "want PLAINTEXT")
	with("KAAS_CLIENT_USERNAME=ada").Expect("topics", 1, "set both")

	with("KAAS_CLUSTER_NAME=kaas").Expect("rotate-keys", 2, "storage.rotateKeys=true")
	with().Expect("rotate-keys", 2, "!Kubernetes")
}

func TestBackupInABrokersPodRaisesNoAlert(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	b, _ := serve(t, nil, config.Input{Args: []string{"--data-dir", t.TempDir()}})
	sh := clitest.NewShell(t, b.Addr("PLAINTEXT").String())
	sh.Environ = append(sh.Environ, "KAAS_CLUSTER_NAME=events", "POD_NAMESPACE=kafka")
	sh.Expect("backups create", 1, "has no restic", "-n kafka --from cronjob/events-backup")
	sh.Expect("topics restore orders --backup latest", 1, "backup.restoreTopics")
	sh.Await("status", 0, "No problems.")
}
