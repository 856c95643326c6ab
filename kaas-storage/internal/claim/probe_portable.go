//go:build darwin || kaas_portable

package claim

import "github.com/kaas-rs/kaas/kaas-storage/vfs"

// NeedsProbe reports whether CheckFencing must run before a log that has no volume is opened. For
// the other logs, it has run when their volume was opened.
//
// With the portable backend of package vfs, which macOS uses, every file system needs the test.
// That backend's claim check makes lookups through a directory that may have been removed, and
// POSIX does not specify their result.
func NeedsProbe(vfs.Dir) bool { return true }
