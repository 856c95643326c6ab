package harness

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/launch"
)

// Process is a program that runs beside a test until the test ends it.
type Process struct {
	command *exec.Cmd
	input   io.WriteCloser
	errors  *output
	left    chan struct{}
}

// Launch starts a program. Each line of its standard output goes to hear, one after the other; nil
// drops them. The test's end kills it. Of the command, Input and Timeout have no meaning here.
func Launch(t testing.TB, c Command, hear func(line string)) *Process {
	t.Helper()
	p := &Process{errors: &output{}, left: make(chan struct{})}
	// Not bound to the test's context, which ends before the cleanup functions that may still talk
	// to it.
	p.command = exec.Command(c.Program, c.Arguments...) //nolint:noctx // see above
	p.command.Dir = c.Dir
	p.command.Env = append(os.Environ(), c.Env...)
	p.command.Stderr = p.errors
	input, err := p.command.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	p.input = input
	var lines io.Reader = strings.NewReader("")
	if c.Output != nil {
		p.command.Stdout = c.Output
	} else if lines, err = p.command.StdoutPipe(); err != nil {
		t.Fatal(err)
	}
	if err := p.command.Start(); err != nil {
		t.Fatalf("start %s: %v", c, err)
	}
	release, err := launch.KillAtExit(p.command.Process.Pid)
	if err != nil {
		t.Fatal(err, p.command.Process.Kill())
	}
	go func() {
		defer close(p.left)
		defer release()
		scanner := bufio.NewScanner(lines)
		scanner.Buffer(nil, 32<<20)
		for scanner.Scan() {
			if hear != nil {
				hear(scanner.Text())
			}
		}
		_ = p.command.Wait()
	}()
	t.Cleanup(func() { p.cleanup(t, c) })
	return p
}

func (p *Process) cleanup(t testing.TB, c Command) {
	_ = p.command.Process.Kill()
	<-p.left
	if t.Failed() {
		t.Logf("%s wrote:\n%s", c.Program, tail(p.Errors(), 4<<10))
	}
}

// Say writes one line to the program's standard input.
func (p *Process) Say(t testing.TB, words ...string) {
	t.Helper()
	if _, err := io.WriteString(p.input, strings.Join(words, " ")+"\n"); err != nil {
		t.Errorf("the program does not listen: %v\n%s", err, tail(p.Errors(), 4<<10))
	}
}

// Kill ends the program as `kill -9` does.
func (p *Process) Kill() {
	_ = p.command.Process.Kill()
	<-p.left
}

// Freeze stops the program as it is, as a machine that hangs does, until Thaw.
func (p *Process) Freeze() { _ = p.command.Process.Signal(syscall.SIGSTOP) }

// Thaw lets a frozen program go on.
func (p *Process) Thaw() { _ = p.command.Process.Signal(syscall.SIGCONT) }

// Terminate asks the program to end, and waits until it has.
func (p *Process) Terminate(t testing.TB, timeout time.Duration) {
	t.Helper()
	_ = p.command.Process.Signal(syscall.SIGTERM)
	p.Wait(t, timeout)
}

// Finish closes the program's standard input, and waits until it has ended.
func (p *Process) Finish(t testing.TB, timeout time.Duration) {
	t.Helper()
	_ = p.input.Close()
	p.Wait(t, timeout)
}

// Wait returns when the program has ended by itself.
func (p *Process) Wait(t testing.TB, timeout time.Duration) {
	t.Helper()
	select {
	case <-p.left:
	case <-time.After(timeout):
		_ = p.command.Process.Kill()
		t.Errorf("%s still ran after %v", p.command.Path, timeout)
		<-p.left
	}
}

// Left says whether the program has ended.
func (p *Process) Left() bool {
	select {
	case <-p.left:
		return true
	default:
		return false
	}
}

// Succeeded fails the test unless the program has ended with status 0.
func (p *Process) Succeeded(t testing.TB) {
	t.Helper()
	<-p.left
	if status := p.command.ProcessState.ExitCode(); status != 0 {
		t.Errorf("%s ended with status %d:\n%s", p.command.Path, status, tail(p.Errors(), 4<<10))
	}
}

// Errors is what the program has written to standard error so far.
func (p *Process) Errors() string { return p.errors.String() }

// output collects what a process writes.
type output struct {
	mutex sync.Mutex
	text  strings.Builder
}

// Write adds a piece.
func (o *output) Write(p []byte) (int, error) {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	return o.text.Write(p)
}

// String is everything so far.
func (o *output) String() string {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	return o.text.String()
}
