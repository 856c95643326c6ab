package restic

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"time"
)

// stopTimeout is how long an interrupted restic may take to remove its lock.
const stopTimeout = 10 * time.Second

// Exec is the Program that runs the restic in this process's PATH.
func Exec(ctx context.Context, run Invocation) (exitCode int, err error) {
	cmd := exec.CommandContext(ctx, "restic", run.Args...)
	cmd.Env = append([]string{}, run.Environ...) // nil would inherit this process's variables
	cmd.Stdout, cmd.Stderr = run.Stdout, run.Stderr
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(os.Interrupt) }, stopTimeout
	cmd.SysProcAttr = stopWithParent()
	// Linux signals the child when the thread that started it ends.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	err = cmd.Run()
	if exit, exited := errors.AsType[*exec.ExitError](err); exited {
		// A signal to the process group can come before restic has installed its handler.
		if status, is := exit.Sys().(syscall.WaitStatus); is && (status.Signal() == syscall.SIGINT || status.Signal() == syscall.SIGTERM) {
			return exitInterrupted, nil
		}
		return exit.ExitCode(), nil
	}
	switch {
	case errors.Is(err, exec.ErrNotFound):
		return 0, errors.New("restic is not in the PATH; install it from https://restic.net")
	case err != nil:
		return 0, fmt.Errorf("run restic: %w", err)
	default:
		return 0, nil
	}
}
