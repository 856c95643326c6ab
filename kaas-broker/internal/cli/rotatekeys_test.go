package cli_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestRotateKeysLocksOutACopy(t *testing.T) {
	testtier.Change(t)
	for name, mode := range map[string]string{"single": "", "cluster": " --node-id 0 --peer-listener 127.0.0.1:0"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			data, leaked, login := t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "ada.properties")
			flags := " --override kaas.storage.reserve.bytes=0 --data-dir " + data
			start := func() (*clitest.Shell, func()) {
				b, stop := serve(t, nil, config.Input{Args: strings.Fields(flags + mode)})
				return clitest.NewShell(t, b.Addr("SASL_PLAINTEXT").String()), stop
			}
			sh, stop := start()
			added := sh.Await("users add ada -o properties --data-dir "+data, 0)
			sh.Expect("rotate-keys"+flags, 1, "in use")
			sh.Expect("rotate-keys --dry-run"+flags, 1, "in use")
			sh.Expect("topics create orders --data-dir "+data, 0)
			stop()
			sh.Expect("rotate-keys --dry-run"+flags, 0, "would be replaced")
			if err := errors.Join(os.WriteFile(login, []byte(added.Stdout), 0o600), os.CopyFS(leaked, os.DirFS(data))); err != nil {
				t.Fatal(err)
			}

			sh.Expect("rotate-keys"+flags, 0, "The keys are replaced")
			sh, _ = start()
			sh.Await("users list --data-dir "+data, 0, "ada")
			sh.Expect("topics list --command-config "+login, 0)
			sh.Expect("users list --data-dir "+leaked, 1, "SASL_AUTHENTICATION_FAILED")
			before, _ := filepath.Glob(filepath.Join(leaked, "__cluster", "peer.*.key"))
			after, _ := filepath.Glob(filepath.Join(data, "__cluster", "peer.*.key"))
			if mode != "" && (len(before) != 1 || len(after) != 1 || filepath.Base(before[0]) == filepath.Base(after[0])) {
				t.Errorf("the peer keys are %v, and were %v", after, before)
			}
		})
	}
}

// An older file of users must not get the newest name.
func TestRotateKeysRefusesOutdatedUsers(t *testing.T) {
	testtier.Change(t)
	s := newSite(t, 1)
	s.stop()
	older := s.files("__cluster/users.*.json")[0]
	text, err := os.ReadFile(older)
	must.Succeed(s.t, err)
	s.start()
	s.Await("users add ada", 0)
	s.Expect("topics create later", 0)
	s.stop()
	s.remove(s.files("__cluster/users.*.json"))
	must.Succeed(s.t, os.WriteFile(older, text, 0o600))
	for _, flag := range []string{"--dry-run", ""} {
		s.Expect("rotate-keys "+flag+" --override kaas.storage.reserve.bytes=0 --data-dir "+s.dir, 1, "is outdated")
	}
	s.Expect("rotate-keys --data-dir "+t.TempDir(), 1, "data directory")
}

func TestClusterWithANewIDHasNewKeys(t *testing.T) {
	testtier.Change(t)
	data, drill := t.TempDir(), t.TempDir()
	const flags = " --override kaas.storage.reserve.bytes=0 --data-dir "
	start := func(dir string) *clitest.Shell {
		b, _ := serve(t, nil, config.Input{Args: strings.Fields(flags + dir + " --node-id 0 --peer-listener 127.0.0.1:0")})
		return clitest.NewShell(t, b.Addr("SASL_PLAINTEXT").String())
	}
	original := start(data)
	original.Await("users add ada --data-dir "+data, 0)
	snapshot := strings.TrimSpace(original.Await("snapshots create nightly --replace --data-dir "+data, 0).Stdout)
	for range 2 {
		original.Expect("snapshots restore "+snapshot+" --new-cluster-id"+flags+drill, 0)
		original.Expect("users add eve --data-dir "+drill, 1, "SASL_AUTHENTICATION_FAILED")
		users, _ := filepath.Glob(filepath.Join(drill, "__cluster", "users.*"))
		peers, _ := filepath.Glob(filepath.Join(drill, "__cluster", "peer.*"))
		if len(users) != 1 || len(peers) != 0 {
			t.Errorf("the original's keys remain in %v or %v", users, peers)
		}
	}
	restored := start(drill)
	restored.Await("users list --data-dir "+drill, 0, "ada")
	restored.Expect("users list --data-dir "+data, 1, "SASL_AUTHENTICATION_FAILED")
}
