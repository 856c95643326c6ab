package launch

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Process is a broker that was started.
type Process struct {
	command *exec.Cmd
	exited  chan struct{} // closed when the command has exited
	log     string
	pidFile string // set if the command is a script that leaves the broker in the background
	release func() // ends the watchdog of such a broker
}

// Start runs a command that appends its output to the file log. A pipe would stay open for as long
// as any child of the command runs.
func Start(command *exec.Cmd, log string) (*Process, error) {
	if err := os.MkdirAll(filepath.Dir(log), 0o750); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	command.Stdout, command.Stderr = file, file
	if err := command.Start(); err != nil {
		return nil, err
	}
	release, err := KillAtExit(command.Process.Pid)
	if err != nil {
		return nil, errors.Join(err, command.Process.Kill(), command.Wait())
	}
	p := &Process{command: command, exited: make(chan struct{}), log: log}
	go func() {
		defer close(p.exited)
		_ = command.Wait()
		release()
	}()
	return p, nil
}

// PID is the broker's process id, or 0 while a script has not started it.
func (p *Process) PID() int {
	if p.pidFile == "" {
		return p.command.Process.Pid
	}
	text, _ := os.ReadFile(p.pidFile)
	pid, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	return pid
}

// Await repeats a probe until it succeeds, the broker exits, or the context ends.
func (p *Process) Await(ctx context.Context, interval time.Duration, probe func() error) error {
	for {
		err := probe()
		if err == nil {
			return nil
		}
		if status, exited := p.Wait(interval); exited {
			return fmt.Errorf("the broker exited with status %d:\n%s", status, Tail(p.log, 8<<10))
		}
		if ctx.Err() != nil {
			return fmt.Errorf("the broker does not answer: %w\n%s", err, Tail(p.log, 8<<10))
		}
	}
}

// AwaitScript waits for the script of an Apache Kafka, which exits when the broker serves.
func (p *Process) AwaitScript() error {
	<-p.exited
	if !p.command.ProcessState.Success() {
		return fmt.Errorf("%s: %v\n%s", p.command.Path, p.command.ProcessState, Tail(p.log, 8<<10))
	}
	return nil
}

// Wait returns the command's exit status, or false if the broker still runs after the timeout.
func (p *Process) Wait(timeout time.Duration) (status int, exited bool) {
	for deadline := time.Now().Add(timeout); ; time.Sleep(time.Millisecond) {
		select {
		case <-p.exited:
			if p.pidFile == "" || gone(p.PID()) {
				return p.command.ProcessState.ExitCode(), true
			}
		default:
		}
		if !time.Now().Before(deadline) {
			return 0, false
		}
	}
}

// Signal sends a signal to the broker. It returns [os.ErrProcessDone] if that has exited.
func (p *Process) Signal(signal syscall.Signal) error {
	if p.pidFile == "" {
		return p.command.Process.Signal(signal)
	}
	if _, exited := p.Wait(0); exited {
		return os.ErrProcessDone
	}
	pid := p.PID()
	if pid <= 0 { // 0 would signal the caller's own process group
		return fmt.Errorf("no process id in %s", p.pidFile)
	}
	broker, err := os.FindProcess(pid)
	if err != nil {
		return err
	}
	return errors.Join(broker.Signal(signal), broker.Release())
}

// End sends a signal and waits for the broker's exit. After a minute it kills the broker and fails.
func (p *Process) End(signal syscall.Signal) (status int, err error) {
	if err := p.Signal(signal); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return -1, fmt.Errorf("signal the broker: %w", err)
	}
	status, exited := p.Wait(time.Minute)
	if !exited {
		return -1, errors.Join(fmt.Errorf("the broker still ran a minute after signal %q", signal), p.Signal(syscall.SIGKILL))
	}
	if p.pidFile != "" {
		_ = os.Remove(p.pidFile) // the script would take a zombie for a running broker
		p.release()
	}
	return status, nil
}

// gone counts a zombie as gone once all its threads have exited and so released their files.
func gone(pid int) bool {
	fields, err := Stat(pid)
	if err != nil {
		return true
	}
	threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	return (fields[0] == "Z" || fields[0] == "X") && len(threads) <= 1
}

// Stat returns the fields of /proc/PID/stat after the command's name, which may contain spaces.
func Stat(pid int) ([]string, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return nil, err
	}
	fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
	if len(fields) < 20 {
		return nil, fmt.Errorf("read /proc/%d/stat: %d fields", pid, len(fields))
	}
	return fields, nil
}

// Tail returns the last bytes of a log file, or the error of reading it.
func Tail(log string, size int) string {
	text, err := os.ReadFile(log)
	if err != nil {
		return err.Error()
	}
	return string(text[max(len(text)-size, 0):])
}
