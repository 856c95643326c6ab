//go:build !darwin && !kaas_portable

package claim

import (
	"strings"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// NeedsProbe reports whether CheckFencing must run before a log that has no volume is opened. For
// the other logs, it has run when their volume was opened.
//
// On Linux only NFS needs that. Local file systems always fence, and on other shared ones
// Remove reports a removal that went unnoticed. But the caches of an NFS client can hide a
// removal in a way that only CheckFencing detects.
func NeedsProbe(dir vfs.Dir) bool {
	description, _ := vfs.Describe(dir)
	return strings.HasPrefix(description.Mount.Type, "nfs")
}
