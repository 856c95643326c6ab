package apiserver

import (
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"testing"
)

// Repository is the folder of the repository, as a test in a package of this module sees it.
const Repository = "../../.."

// find returns the folders of the scripts and of the programs.
func find(t testing.TB) (scripts, programs string) {
	t.Helper()
	scripts, err := filepath.Abs(filepath.Join(Repository, "rigs", "k8s-rig"))
	if err != nil {
		t.Fatal(err)
	}
	home := os.Getenv("KAAS_RIG_HOME")
	if home == "" {
		user, err := os.UserHomeDir()
		if err != nil {
			t.Fatal(err)
		}
		home = filepath.Join(user, ".cache", "kaas-rig")
	}
	programs = filepath.Join(home, "bin")
	for _, program := range []string{"etcd", "kube-apiserver", "kubectl", "rigtool"} {
		if _, err := os.Stat(filepath.Join(programs, program)); err != nil {
			missing(t, "needs "+program+" in "+programs+": run "+filepath.Join(scripts, "build.sh")+" api")
		}
	}
	return scripts, programs
}

func missing(t testing.TB, message string) {
	t.Helper()
	if os.Getenv("KAAS_REQUIRE_KUBERNETES") == "1" {
		t.Fatal(message)
	}
	t.Skip(message)
}

// freePorts returns the first of the three ports in a row that a server needs. They lie below those
// that the system gives to outgoing connections.
func freePorts(t testing.TB) int {
	t.Helper()
	for range 100 {
		first := 10_000 + rand.IntN(20_000)
		if free(t, first) && free(t, first+1) && free(t, first+2) {
			return first
		}
	}
	t.Fatal("found no three free ports in a row")
	return 0
}

func free(t testing.TB, port int) bool {
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	if err != nil {
		return false
	}
	listener.Close()
	return true
}
