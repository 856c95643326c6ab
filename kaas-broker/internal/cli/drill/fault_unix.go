//go:build unix

package drill

import (
	"os/exec"
	"syscall"
)

// detach keeps the terminal's Ctrl-C from the command, which could leave a broker frozen. A timeout
// reaches all of its processes, with a signal that a script can trap.
func detach(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
}
