//go:build !linux && !darwin

package dirlock

import "github.com/kaas-rs/kaas/kaas-storage/vfs"

func holdAdvisoryLock(vfs.File) {}

func hasAdvisoryLock(vfs.File) bool { return false }
