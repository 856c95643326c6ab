package launch

import (
	"io"
	"os/exec"
	"strconv"
)

// KillAtExit kills a process when the caller exits without having called release. A test that times
// out runs no cleanup. A negative id names a process group.
func KillAtExit(pid int) (release func(), err error) {
	return atExit(`kill -KILL "$0"`, strconv.Itoa(pid))
}

// atExit leaves a shell that runs a command when the kernel closes the caller's end of a pipe.
// Pdeathsig would not reach a script's children, and fires when the starting thread ends.
func atExit(command, argument string) (release func(), err error) {
	shell := exec.Command("sh", "-c", `trap '' INT HUP TERM; read -r _ || `+command, argument) //nolint:noctx // outlives the caller
	pipe, err := shell.StdinPipe()
	if err != nil {
		return nil, err
	}
	if err := shell.Start(); err != nil {
		return nil, err
	}
	return func() {
		_, _ = io.WriteString(pipe, "\n")
		_ = shell.Wait()
	}, nil
}
