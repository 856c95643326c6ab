package stores

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/filemodes"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func fileModes(c *config.Config) vfs.Modes {
	if c.Storage.GroupAccess {
		return filemodes.Shared()
	}
	return vfs.Modes{}
}

// shareFiles gives the group access to the files that were created without it, or notes that this
// process creates such files. Nothing waits for that, not even the end of the broker: a volume may
// hang.
func (o Options) shareFiles(ctx context.Context) error {
	share := func(dir string, walk func(context.Context, string, int32) (int, error)) {
		if !o.Config.Storage.GroupAccess {
			_ = filemodes.Unmark(dir, o.Config.BrokerID) // a volume that refuses this takes no files either
			return
		}
		changed, err := walk(ctx, dir, o.Config.BrokerID)
		switch {
		case ctx.Err() != nil:
		case err != nil:
			o.Logger.Warn().Err(err).Str("dir", dir).Msg("the group lacks access to some files; the next start tries again")
		default:
			o.Logger.Info().Str("dir", dir).Int("changed", changed).Msg("the group has access to this user's files")
		}
	}
	go share(o.Config.DataDir, filemodes.ShareVolume)
	for _, v := range o.Config.AllVolumes() {
		if v.Name != assignment.DefaultVolume {
			go share(v.Path, filemodes.ShareVolume)
		}
	}
	if isSeparate(o.Config) {
		go share(o.Config.ClusterDir, filemodes.ShareClusterDir)
	}
	return nil
}

// explainAccess says what to do when this process may not write where it should.
func explainAccess(err error, c *config.Config) error {
	if !errors.Is(err, fs.ErrPermission) {
		return err
	}
	where := c.DataDir
	if isSeparate(c) {
		where += " or " + c.ClusterDir
	}
	return fmt.Errorf("%s is not writable by uid %d: %s: %w", where, os.Getuid(), filemodes.Advice(err), err)
}
