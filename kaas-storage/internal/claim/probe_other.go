//go:build !darwin && !kaas_portable

package claim

import (
	"strings"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// NeedsProbe reports whether a log without a volume needs CheckFencing too. On Linux, local file
// systems fence, and Remove tests the others. But only the probe detects the caches of an NFS client.
func NeedsProbe(dir vfs.Dir) bool {
	description, _ := vfs.Describe(dir)
	return strings.HasPrefix(description.Mount.Type, "nfs")
}
