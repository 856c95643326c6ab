//go:build !linux

package restic

import "syscall"

func stopWithParent() *syscall.SysProcAttr { return nil }
