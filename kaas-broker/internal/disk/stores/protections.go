package stores

import (
	"errors"
	"fmt"
	"io/fs"
	"syscall"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-controller/epochfile"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// ReadProtections returns those that the cluster has stored, and none for a new cluster. Unlike Open,
// it neither writes nor claims anything. It is a start's first read of metadata, so it first tells
// measured the size of the policy and the assignment, which may be too large for the process.
func (o Options) ReadProtections(measured func(bytes int64)) (policy.Protections, error) {
	c := o.Config
	if c.Mode == config.ModeDev && o.Memory == nil {
		return policy.Protections{}, nil
	}
	defer o.warnOfSlowStart().Stop()
	root, err := o.OpenBare(config.Volume{Name: volumes.ClusterDir, Path: c.ClusterDir}, false)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return policy.Protections{}, nil // Open creates the directory, or says why it cannot
	}
	if err != nil {
		return policy.Protections{}, err
	}
	defer root.Close()
	measured(newestSize(root, "users") + newestSize(root, "assignment"))
	stored, err := policy.Read(root)
	if errors.Is(err, fs.ErrNotExist) {
		return policy.Protections{}, nil // a lost file is refused later, when the assignment names it
	}
	if err != nil {
		return policy.Protections{}, explainAccess(fmt.Errorf("cluster directory %s: %w", c.ClusterDir, err), c)
	}
	return stored.Protections, nil
}

// newestSize is 0 after an error, which the file's reader reports.
func newestSize(root vfs.Dir, kind epochfile.Kind) int64 {
	epoch, err := kind.NewestEpoch(root)
	if err != nil || epoch < 0 {
		return 0
	}
	info, err := root.Stat(kind.Name(epoch))
	if err != nil {
		return 0
	}
	return info.Size
}

// warnOfSlowStart logs that the broker waits for the file system, unless the timer is stopped in time.
func (o Options) warnOfSlowStart() *time.Timer {
	return time.AfterFunc(slowStart, func() {
		o.Logger.Warn().Str("data_dir", o.Config.DataDir).Str("cluster_dir", o.Config.ClusterDir).
			Msg("the file system has not answered yet, and clients are served when it has; check its file server")
	})
}
