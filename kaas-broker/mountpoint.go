package broker

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// refuseBareMountPoint refuses to start when one of data directory and cluster directory is missing
// and the other is in use. The start would be refused later anyway, but only after making the
// missing directory where a file system should be mounted.
func refuseBareMountPoint(c *config.Config) error {
	if !liesApart(c) {
		return nil
	}
	switch data, cluster := isMissing(c.DataDir), isMissing(c.ClusterDir); {
	case data && !cluster:
		root, err := openRoot(c.ClusterDir)
		if err != nil {
			return nil // the start reports the same error
		}
		defer root.Close()
		if err := refuseTopics(root); errors.Is(err, ErrNotMounted) {
			return fmt.Errorf("data directory %s is missing, and cluster directory %s has topics: %w", c.DataDir, c.ClusterDir, err)
		}
	case cluster && !data:
		disk, err := vfs.OS(c.DataDir)
		if err != nil {
			return nil
		}
		defer disk.Close()
		if stamped, _ := storage.IsStamped(disk); stamped {
			return otherClusterDir(c, clusterdir.ErrMissing)
		}
	}
	return nil
}

func isMissing(path string) bool {
	_, err := os.Stat(path)
	return errors.Is(err, fs.ErrNotExist)
}
