package upgrade

import (
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// filerVariable has the path of the program rigs/filer. Only inOwnNamespaces sets it.
const filerVariable = "KAAS_TEST_FILER"

// inOwnNamespaces reports whether this process has a network and mounts of its own, so that its
// packet filter affects no other program. If not, it runs the test in a process that has.
func inOwnNamespaces(t *testing.T) bool {
	t.Helper()
	if os.Getenv(filerVariable) != "" {
		harness.Command{Program: "ip", Arguments: []string{"link", "set", "lo", "up"}}.Run(t)
		return true
	}
	if _, err := os.Stat("/dev/fuse"); err != nil || os.Geteuid() != 0 {
		t.Skip("needs root and FUSE")
	}
	for _, program := range []string{"ip", "nft", "setpriv"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip(err)
		}
	}
	filer := buildFiler(t)
	_, subtests, _ := strings.Cut(flag.Lookup("test.run").Value.String(), "/")
	// The clusters mostly wait, so more of them run at once than there are processors.
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.parallel=4", "-test.run=^"+t.Name()+"$/"+subtests)
	child.Env = append(os.Environ(), filerVariable+"="+filer, "KAAS_BIN="+harness.Binary(t))
	child.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWNS, Credential: &syscall.Credential{Gid: clientGroup}}
	child.Stdout, child.Stderr = t.Output(), t.Output()
	must.Succeed(t, child.Run())
	return false
}

// clientGroup is the Unix group of the test and its commands. Each broker has a later one, by which
// the packet filter knows its connections.
const clientGroup = 61000

// mixedCluster is three processes of different releases.
type mixedCluster struct {
	harness.Cluster

	t                          *testing.T
	controller, sick, follower *harness.Broker
	filer                      *harness.Process // serves the mount of the sick broker, if it has one
}

// startMixedCluster takes the programs of the active controller, the sick broker and the follower.
func startMixedCluster(t *testing.T, binaries [3]string, mounted bool) *mixedCluster {
	t.Helper()
	m, dir := &mixedCluster{t: t}, t.TempDir()
	for i, binary := range binaries {
		o := harness.Options{Rollback: true, Dir: dir, Binary: filepath.Join(t.TempDir(), "kaas")}
		script := fmt.Sprintf("#!/bin/sh\nexec setpriv --regid %d --clear-groups '%s' \"$@\"\n", clientGroup+1+i, binary)
		// A file that this process writes may still be open in a child of a parallel test, and then
		// cannot be executed.
		harness.Command{Program: "install", Arguments: []string{"/dev/stdin", o.Binary}, Input: script}.Run(t)
		if i == 1 && mounted {
			o.Dir = m.mount(dir, clientGroup+1+i)
		}
		m.Add(t, o)
		m.Settle(t)
	}
	m.controller, m.sick, m.follower = m.Brokers[0], m.Brokers[1], m.Brokers[2]
	m.AwaitBalance(t)
	if m.Controller(t) != m.controller {
		t.Fatal("the first broker is not the active controller")
	}
	return m
}

// mount runs the filer in the broker's Unix group, because FUSE refuses processes of any other.
func (m *mixedCluster) mount(dir string, group int) (point string) {
	point, m.filer = launchFiler(m.t, dir, "setpriv", "--regid", strconv.Itoa(group), "--clear-groups", os.Getenv(filerVariable))
	return point
}

func (m *mixedCluster) nodeID(b *harness.Broker) int { return slices.Index(m.Brokers, b) + 1 }

func (m *mixedCluster) groupOf(b *harness.Broker) int { return clientGroup + m.nodeID(b) }

func (m *mixedCluster) peerAddress(b *harness.Broker) string {
	files, err := vfs.OS(filepath.Join(m.controller.Dir(), config.ClusterName))
	must.Succeed(m.t, err)
	defer files.Close()
	root, err := files.OpenDir(".")
	must.Succeed(m.t, err)
	defer root.Close()
	var row assignment.Broker
	harness.Eventually(m.t, timeout, func() error { // the controller may replace the file during a read
		stored, err := assignment.Read(root)
		if err == nil {
			row, _ = stored.Broker(int32(m.nodeID(b)))
		}
		return err
	})
	return row.Peer
}

// cut drops the packets that the processes of a Unix group send to an address.
func (m *mixedCluster) cut(group int, address string) func(on bool) {
	_, port, err := net.SplitHostPort(address)
	must.Succeed(m.t, err)
	nft := func(command string) func() {
		return func() {
			harness.Command{Program: "nft", Arguments: []string{"-f", "-"}, Input: command + "\n"}.Run(m.t)
		}
	}
	table := "table inet cut" + port
	return either(
		nft(fmt.Sprintf("%s { chain out { type filter hook output priority 0; meta skgid %d tcp dport %s drop; }; }", table, group, port)),
		nft("delete "+table))
}

func (m *mixedCluster) drain(b *harness.Broker) {
	arguments := []string{"brokers", "drain", strconv.Itoa(m.nodeID(b)), "--bootstrap-server", m.Bootstrap()}
	harness.Command{Program: harness.Binary(m.t), Arguments: arguments}.Run(m.t)
}
