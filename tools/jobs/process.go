package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"
)

const (
	// hangTimeout leaves room for empty caches and a busy machine.
	hangTimeout = 90 * time.Minute
	// cleanupTimeout is how long a job may take to stop its rig and close its output.
	cleanupTimeout = time.Minute
)

// execute runs a job's script in a process group, of which nothing remains afterwards. The script
// can keep files in JOB_FOLDER.
func execute(ctx context.Context, root, script, folder string, output io.Writer) error {
	ctx, cancel := context.WithTimeoutCause(ctx, hangTimeout, fmt.Errorf("no end after %s", short(hangTimeout)))
	defer cancel()
	command := exec.CommandContext(ctx, "bash", "-euxo", "pipefail", "-c", script)
	command.Dir = root
	command.Env = append(slices.DeleteFunc(os.Environ(), selectsTests), "TIER=nightly", "JOB_FOLDER="+folder)
	// With a pipe instead of a file, Wait also waits for the traps of the script's children.
	command.Stdout = struct{ io.Writer }{output}
	command.Stderr = command.Stdout
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	command.Cancel = func() error { return syscall.Kill(-command.Process.Pid, syscall.SIGTERM) }
	command.WaitDelay = cleanupTimeout
	if err := command.Start(); err != nil {
		return err
	}
	err := command.Wait()
	_ = syscall.Kill(-command.Process.Pid, syscall.SIGKILL) // the group is usually empty
	if errors.Is(err, exec.ErrWaitDelay) {
		err = nil
	}
	return errors.Join(err, context.Cause(ctx))
}

var selectingFlag = regexp.MustCompile(`(^|[ -])-(test\.)?(short|run|skip)\b`)

// selectsTests reports whether a variable could make a job pass with fewer tests, or against another
// program or cluster. The folders of the rigs, such as KAAS_RIG_HOME, stay.
func selectsTests(variable string) bool {
	name, value, _ := strings.Cut(variable, "=")
	if name == "GOFLAGS" {
		return selectingFlag.MatchString(value)
	}
	if strings.HasPrefix(name, "KAAS_") {
		return !strings.HasSuffix(name, "_HOME")
	}
	return slices.Contains([]string{
		"BOOTSTRAP", "COMMAND_CONFIG", "GOWORK", "KAFKA_HOME", "KAFKA_VERSION", "KUBECONFIG", "MAKEFLAGS", "MODULES", "TESTS", "TOOL", "UPDATE",
	}, name)
}

// obstacle returns why this machine cannot run a job, or "".
func obstacle(ctx context.Context, root string, needs []string) string {
	for _, need := range needs {
		command := exec.CommandContext(ctx, "bash", "-c", need)
		command.Dir = root
		output, err := command.CombinedOutput()
		if err == nil {
			continue
		}
		if reason := strings.Join(strings.Fields(string(output)), " "); reason != "" {
			return reason
		}
		return fmt.Sprintf("%s: %v", need, err)
	}
	return ""
}
