package restic

import "syscall"

// stopWithParent keeps restic from continuing unsupervised after kaas was killed.
func stopWithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGINT} }
