package readme

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/launch"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// Where the only broker listens, and those of a cluster.
var (
	alone   = []string{"127.0.0.1:9092"}
	cluster = []string{"127.0.0.1:9092", "127.0.0.1:9192", "127.0.0.1:9292"}
)

func TestStepsOfATranscript(t *testing.T) {
	list := steps("text\n```console\n$ one\n$ two \\\n  more\na…c\n…\nend\n```\n```sh\n$ not this\n```\n")
	if len(list) != 2 || list[0].command != "one" || list[1].command != "two \\\n  more" || len(list[1].want) != 3 {
		t.Fatalf("read as %+v", list)
	}
	for output, want := range map[string]bool{
		"abc\nend\n": true, "ac\nx\ny\nend\n": true, "ab\nend\n": false, "abc\nend\nmore\n": false, "": false,
	} {
		if list[1].matches(output) != want {
			t.Errorf("%q matches: %v", output, !want)
		}
	}
}

// A newcomer clones the repository and types what README.md says, in its order, and sees what it
// says.
func TestReadme(t *testing.T) {
	harness.Find(t, "curl")
	harness.Find(t, "jq")
	read(t, "README.md")
}

// The tutorial runs in an empty folder, with only kaas and a few standard programs on the path.
// It is typed at full speed.
func TestTutorialPage(t *testing.T) {
	const page = "docs/start/tutorial.md"
	needPorts(t, page)
	path := t.TempDir()
	programs := map[string]string{"kaas": harness.Binary(t)}
	for _, name := range []string{"cat", "sleep", "sort"} {
		programs[name] = harness.Find(t, name)
	}
	for name, program := range programs {
		if err := os.Symlink(program, filepath.Join(path, name)); err != nil {
			t.Fatal(err)
		}
	}
	person := &newcomer{page: page, dir: t.TempDir(), env: append(plainEnvironment(), "PATH="+path), fast: true}
	t.Cleanup(func() {
		logs, _ := filepath.Glob(filepath.Join(person.dir, "*.log"))
		for _, name := range logs {
			if text, _ := os.ReadFile(name); t.Failed() {
				t.Logf("%s:\n%s", filepath.Base(name), text)
			}
		}
	})
	person.followPage(t, harness.Root(t))
}

func TestAuthenticationPage(t *testing.T) {
	testtier.Nightly(t)
	harness.Find(t, "openssl")
	installed(t, "docs/security/authentication.md").followPage(t, harness.Root(t))
}

// read follows a page on a clean clone.
func read(t *testing.T, page string) {
	t.Helper()
	needPorts(t, page)
	clone := t.TempDir()
	harness.Command{Program: "git", Arguments: []string{"clone", "-q", "file://" + harness.Root(t), clone}}.Run(t)
	person := &newcomer{page: page, dir: clone, env: plainEnvironment()}
	person.followPage(t, clone)
}

func needPorts(t *testing.T, page string) {
	t.Helper()
	harness.NeedKaas(t)
	if listening := listening(cluster); len(listening) > 0 {
		t.Fatalf("%s needs %s, which is in use", page, listening)
	}
}

// plainEnvironment is the test's own environment without settings of kaas.
func plainEnvironment() []string {
	var kept []string
	for _, entry := range os.Environ() {
		if !strings.HasPrefix(entry, "KAAS_") && !strings.HasPrefix(entry, "MAKE") && !strings.HasPrefix(entry, "MFLAGS") {
			kept = append(kept, entry)
		}
	}
	return kept
}

// newcomer has two terminals: one where brokers run, one for everything else.
type newcomer struct {
	page   string // that is read
	dir    string
	env    []string
	fast   bool      // types on without waiting for brokers to become ready
	broker *exec.Cmd // make or a shell, which has started one or all
	// left is closed when that command has exited.
	left chan struct{}
}

// followPage runs the commands of the page in the repository at root.
func (n *newcomer) followPage(t *testing.T, root string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, n.page))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.stopBroker(t) })
	for _, s := range steps(string(text)) {
		n.follow(t, s)
	}
}

func (n *newcomer) follow(t *testing.T, s step) {
	t.Helper()
	if strings.HasPrefix(s.command, "helm ") || strings.HasPrefix(s.command, "kubectl ") {
		return // kaas-k8s/tests/live runs these
	}
	switch {
	case strings.HasPrefix(s.command, "make run"), s.command == "kaas", strings.HasPrefix(strings.TrimPrefix(s.command, "bin/"), "kaas --data-dir "):
		n.stopBroker(t)
		n.startBroker(t, s.command, alone)
		return
	case strings.HasPrefix(s.command, "make cluster"):
		n.stopBroker(t)
		n.startBroker(t, s.command, cluster)
		return
	case strings.Contains(s.command, "; do kaas --data-dir "):
		n.stopBroker(t)
		n.startBroker(t, s.command, cluster)
		return
	case strings.HasPrefix(s.command, "kill "):
		// The controller stores the leaders a second after it has announced them, and people type
		// slower than that.
		if !n.fast {
			time.Sleep(5 * time.Second)
		}
		// The page's next command finds the process gone.
		pid := s.command[strings.Index(s.command, "$("):]
		s.command += "; while kill -0 " + pid + " 2>/dev/null; do sleep 0.02; done"
	}
	command := harness.Command{Program: "bash", Arguments: []string{"-c", s.command}, Dir: n.dir, Env: n.env}
	if strings.Contains(s.command, "curl ") {
		// A cluster needs some seconds until its answer is that of the page.
		for deadline := time.Now().Add(30 * time.Second); !s.matches(command.Try(t).Output) && time.Now().Before(deadline); {
			time.Sleep(200 * time.Millisecond)
		}
	}
	output := command.Run(t)
	if !s.matches(output) {
		t.Fatalf("%s\nprinted\n%s\nbut %s says\n%s", s.command, output, n.page, strings.Join(s.want, "\n"))
	}
}

// startBroker starts one or more brokers in a session of their own, and waits for them.
func (n *newcomer) startBroker(t *testing.T, command string, addresses []string) {
	t.Helper()
	// The shell outlives its brokers, also after Ctrl-C and if they run in the background.
	n.broker = exec.Command("bash", "-c", "trap : INT\n"+command+"\nuntil wait; do :; done")
	n.broker.Dir, n.broker.Env = n.dir, n.env
	n.broker.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = log.Close() })
	n.broker.Stdout, n.broker.Stderr = log, log
	if err := n.broker.Start(); err != nil {
		t.Fatal(err)
	}
	release, err := launch.KillAtExit(-n.broker.Process.Pid)
	if err != nil {
		t.Fatal(err, syscall.Kill(-n.broker.Process.Pid, syscall.SIGKILL))
	}
	n.left = make(chan struct{})
	go func(broker *exec.Cmd, left chan struct{}) {
		defer close(left)
		_ = broker.Wait()
		release()
	}(n.broker, n.left)
	for deadline := time.Now().Add(5 * time.Minute); len(listening(addresses)) < len(addresses); time.Sleep(50 * time.Millisecond) {
		if n.hasLeft() || time.Now().After(deadline) {
			_, _ = log.Seek(0, io.SeekStart)
			text, _ := io.ReadAll(log)
			t.Fatalf("%s: no process listens on one of %s\n%s", command, addresses, text)
		}
	}
	if n.fast {
		return
	}
	for _, address := range addresses {
		if err := awaitAccept(address); err != nil {
			t.Fatalf("%s: the broker at %s has not started: %v", command, address, err)
		}
	}
}

// awaitAccept waits until a broker closes an empty connection. It binds its port before it opens
// its storage, and accepts connections afterwards.
func awaitAccept(address string) error {
	connection, err := net.DialTCP("tcp", nil, net.TCPAddrFromAddrPort(netip.MustParseAddrPort(address)))
	if err != nil {
		return err
	}
	if err = errors.Join(connection.SetDeadline(time.Now().Add(time.Minute)), connection.CloseWrite()); err == nil {
		_, err = io.Copy(io.Discard, connection)
	}
	return errors.Join(err, connection.Close())
}

func (n *newcomer) hasLeft() bool {
	select {
	case <-n.left:
		return true
	default:
		return false
	}
}

// stopBroker ends what runs in the first terminal as Ctrl-C does, and waits until the ports are
// free.
func (n *newcomer) stopBroker(t *testing.T) {
	t.Helper()
	if n.broker == nil {
		return
	}
	_ = syscall.Kill(-n.broker.Process.Pid, syscall.SIGINT)
	<-n.left
	n.broker = nil
	harness.Eventually(t, 30*time.Second, func() error {
		if len(listening(cluster)) > 0 {
			return fmt.Errorf("a process still listens on %s", listening(cluster))
		}
		return nil
	})
}

// listening are those of the addresses that accept connections.
func listening(addresses []string) []string {
	var all []string
	for _, address := range addresses {
		if connection, err := net.DialTimeout("tcp", address, time.Second); err == nil {
			_ = connection.Close()
			all = append(all, address)
		}
	}
	return all
}
