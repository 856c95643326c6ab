//go:build !linux && !darwin

package dirlock

import "github.com/kaas-rs/kaas/kaas-storage/vfs"

func takeAdvisoryLock(vfs.File) {}

func hasAdvisoryLock(vfs.File) bool { return false }
