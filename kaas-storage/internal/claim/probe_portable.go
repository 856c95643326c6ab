//go:build darwin || kaas_portable

package claim

import "github.com/kaas-rs/kaas/kaas-storage/vfs"

// NeedsProbe reports whether a log without a volume needs CheckFencing too. The claim check of the
// portable backend relies on lookups through a removed directory, which POSIX leaves open.
func NeedsProbe(vfs.Dir) bool { return true }
