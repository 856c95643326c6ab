//go:build !darwin && !kaas_portable

package claim

import (
	"strings"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// NeedsProbe reports whether CheckFencing must run before a log is opened without a storage.Volume.
// For the other logs, it has run when their volume was opened.
//
// Builds for macOS or with the tag kaas_portable always need the test; see probe_portable.go. In
// all others, only NFS does. Local file systems always fence. On other shared ones, a takeover
// finds out by itself, because Remove confirms that a removed claim fails its check. But the caches
// of an NFS client can hide a removal in a way that only CheckFencing detects.
func NeedsProbe(dir vfs.Dir) bool {
	description, _ := vfs.Describe(dir)
	return strings.HasPrefix(description.Mount.Type, "nfs")
}
