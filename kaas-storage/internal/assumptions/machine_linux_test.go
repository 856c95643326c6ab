package assumptions

import (
	"bufio"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"runtime/debug"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// The host sets these variables for a process in a guest.
const (
	roleVariable = "KAAS_ASSUMPTION_ROLE"
	pathVariable = "KAAS_ASSUMPTION_PATH"
)

const (
	rootUser   = 0
	brokerUser = 1000
	// stepDone is the line by which a guest ends a step.
	stepDone = "step done"
)

func onHost() bool { return os.Getenv(roleVariable) == "" }

// machine is one party of a test.
type machine struct {
	t    *testing.T
	role string
	vm   string
	path string // of the test's directory
	user int    // a test may change it before the machine's first step

	// On the host.
	process *exec.Cmd
	input   io.WriteCloser
	output  *bufio.Scanner

	// In the guest.
	filesystem vfs.FS
	dir        vfs.Dir
}

// do runs a step on the machine, and ends the test if it fails. Files stay open after it.
func (m *machine) do(step func(dir vfs.Dir)) {
	m.t.Helper()
	switch os.Getenv(roleVariable) {
	case "":
		m.request()
	case m.role:
		m.perform(step)
	}
}

func (m *machine) request() {
	m.t.Helper()
	if m.process == nil {
		m.start()
	}
	fmt.Fprintln(m.input)
	if !m.relay() {
		m.t.FailNow()
	}
}

func (m *machine) start() {
	install(m.t, m.vm)
	pattern := "^" + strings.ReplaceAll(m.t.Name(), "/", "$/^") + "$"
	m.process = rigCommand("exec", "-i", "-t", "5m", "-e", roleVariable+"="+m.role, "-e", pathVariable+"="+m.path,
		m.vm, "--", guestProgram, "-test.v", "-test.run", pattern)
	m.input = orPanic(m.process.StdinPipe())
	m.output = bufio.NewScanner(orPanic(m.process.StdoutPipe()))
	m.process.Stderr = m.process.Stdout
	check(m.process.Start())
}

// relay logs the guest's messages, and reports whether it has ended a step instead of exiting.
func (m *machine) relay() bool {
	m.t.Helper()
	for m.output.Scan() {
		line := strings.TrimSpace(m.output.Text())
		if line == stepDone {
			return true
		}
		if !strings.HasPrefix(line, "=== ") && !strings.HasPrefix(line, "--- ") && line != "PASS" && line != "FAIL" {
			m.t.Logf("%s: %s", m.role, line)
		}
	}
	return false
}

// stop ends the machine's process, which closes its files.
func (m *machine) stop() {
	m.t.Helper()
	if m.process == nil {
		return
	}
	m.input.Close()
	m.relay()
	if err := m.process.Wait(); err != nil {
		m.t.Errorf("%s: %v", m.role, err)
	}
	m.process = nil
}

func (m *machine) perform(step func(dir vfs.Dir)) {
	if _, err := os.Stdin.Read(make([]byte, 1)); err != nil {
		m.t.SkipNow() // another machine has failed
	}
	defer func() {
		if failure := recover(); failure != nil {
			m.t.Fatalf("%v\n%s", failure, debug.Stack())
		}
	}()
	if m.dir == nil {
		m.enter()
	}
	step(m.dir)
	if m.t.Failed() {
		m.t.FailNow()
	}
	fmt.Println(stepDone)
}

// enter becomes the machine's user, and opens the test's directory as a broker opens its volume.
func (m *machine) enter() {
	syscall.Umask(0)
	check(syscall.Setgroups(nil))
	check(syscall.Setgid(m.user))
	check(syscall.Setuid(m.user))
	check(unix.Prctl(unix.PR_SET_DUMPABLE, 1, 0, 0, 0)) // or /proc/self would still be root's
	check(os.MkdirAll(m.path, 0o777))
	modes := vfs.Modes{Dir: 0o755, File: func(string) fs.FileMode { return 0o644 }}
	m.filesystem = orPanic(vfs.OSWith(m.path, vfs.OSOptions{Modes: modes}))
	m.dir = orPanic(m.filesystem.OpenDir("."))
}

// file returns the path of a name in the test's directory, for calls that package vfs lacks.
func (m *machine) file(name string) string { return m.path + "/" + name }

func orPanic[T any](value T, err error) T {
	check(err)
	return value
}

// check panics, which fails the step.
func check(err error) {
	if err != nil {
		panic(err)
	}
}
