package testcluster

import (
	"path"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

// The names of the volumes that every cluster has. Without Options.SeparateClusterDir, both name the
// same volume.
const (
	Data       = assignment.DefaultVolume
	ClusterDir = volumes.ClusterDir
)

// HeartbeatDir is the directory of the election's heartbeats, in the cluster directory.
const HeartbeatDir = "signs"

// Volume is a shared file system.
type Volume struct {
	Name   string
	Path   string // in the brokers' configuration
	Server *fileserver.Server
	Direct vfs.FS // a mount that no fault affects
}

func newVolumes(o Options) (all []*Volume) {
	names := append([]string{Data}, o.Volumes...)
	if o.SeparateClusterDir {
		names = append(names, ClusterDir)
	}
	for _, name := range names {
		// As on NFS, a write stays in its client's page cache until the file is synced or closed.
		server := fileserver.New(fileserver.Policy{Delay: func() bool { return true }, KeepUnsynced: true})
		all = append(all, &Volume{name, "/" + name, server, server.Client("direct").Process("direct")})
	}
	all[0].Path = "/data"
	return all
}

// Volume returns the volume with a name, which must exist.
func (c *Cluster) Volume(name string) *Volume { return c.volumes[c.volumeIndex(name)] }

func (c *Cluster) volumeIndex(name string) int {
	if name == ClusterDir && !c.options.SeparateClusterDir {
		name = Data
	}
	return slices.IndexFunc(c.volumes, func(v *Volume) bool { return v.Name == name })
}

// ClusterPath converts a path in the cluster directory to one on its volume.
func (c *Cluster) ClusterPath(name string) string {
	if c.options.SeparateClusterDir {
		return name
	}
	return path.Join(config.ClusterName, name)
}

// CrashServer restarts the file server of a volume, which loses some unsynced changes.
func (c *Cluster) CrashServer(volume string) { c.Volume(volume).Server.Crash(c.survives) }
