package remoteowner

import (
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// IsToken reports whether a path in the cluster directory is that of a token.
func IsToken(path string) bool {
	name, inside := strings.CutPrefix(path, dirName+"/")
	return inside && len(tokens(nil).with(strings.TrimSuffix(name, "/"))) > 0
}

// EverUsed reports whether the volume has had tokens, even if a release has removed them.
func EverUsed(dir *clusterdir.Dir) (bool, error) {
	// An NFS client may answer a lookup, but not a listing, from its cache of missing names.
	entries, err := dir.Root().List()
	return slices.ContainsFunc(entries, func(e vfs.Entry) bool { return e.Name == dirName }), err
}
