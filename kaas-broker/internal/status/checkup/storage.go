package checkup

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/status/observe"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// listTimeout is short, because a report matters most while storage hangs.
const listTimeout = 2 * time.Second

func (c *Collector) addStorage(ctx context.Context, r *adminapi.Checkup, d *observe.Description) {
	addVolumes(r, d)
	points := map[string]string{} // by path
	for _, f := range d.Mounts {
		mount := describeMount(f.Volume, f.Path, f.Details)
		if f.DirectoryDelegations != "" {
			mount.Concerns = append(mount.Concerns, f.DirectoryDelegations)
		}
		r.Mounts = append(r.Mounts, mount)
		points[f.Path] = f.Details.Mount.Point
	}
	if len(points) == 0 { // the files are in memory
		return
	}
	point, separate := points[c.Config.ClusterDir]
	for _, v := range c.Config.AllVolumes() {
		separate = separate && points[v.Path] != point
	}
	r.OwnClusterVolume = separate

	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	var exposed, notes []string
	mounts := r.Mounts
	err := vfs.BoundedCall{Slots: c.listing}.Run(ctx, func() (err error) {
		for _, v := range c.Config.AllVolumes() {
			if !separate {
				break
			}
			shared, err := shareSpace(c.Config.ClusterDir, v.Path)
			if err != nil {
				return err
			}
			separate = !shared
		}
		notes = fsGroupNotes(tokenDir, c.Config.BrokerID, mounts)
		exposed, err = exposedFiles(c.Config.ClusterDir)
		return err
	})
	if err != nil {
		r.FilesError = err.Error()
		return
	}
	r.OwnClusterVolume, r.ExposedFiles, r.StorageNotes = separate, exposed, notes
}

func addVolumes(r *adminapi.Checkup, d *observe.Description) {
	for _, v := range d.Volumes {
		space := adminapi.VolumeSpace{Name: v.Name, Path: v.Path, FreeBytes: -1, TotalBytes: -1}
		if absolute, err := filepath.Abs(v.Path); err == nil && v.Path != "" { // as in DescribeLogDirs
			space.Path = absolute
		}
		if v.Usage.Total > 0 {
			space.FreeBytes = v.Usage.Free
			space.TotalBytes = v.Usage.Total
		}
		if v.Cluster {
			r.ClusterVolume = &space
		} else {
			r.Volumes = append(r.Volumes, space)
		}
	}
}

// exposedFiles lists the peer keys and password verifiers whose modes let everyone read them.
func exposedFiles(dir string) (exposed []string, _ error) {
	const othersRead, othersEnter = 0o004, 0o001
	if info, err := os.Stat(dir); err != nil || info.Mode()&othersEnter == 0 {
		return nil, err
	}
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		if name := entry.Name(); strings.HasPrefix(name, "peer.") || strings.HasPrefix(name, "users.") {
			if info, err := entry.Info(); err == nil && info.Mode()&othersRead != 0 { // it may have been replaced
				exposed = append(exposed, name)
			}
		}
	}
	return exposed, err
}

// publicOptions are mount options that hold no credential. A list of the secret ones could never be
// complete, because each FUSE client has its own.
const publicOptions = "rw ro sync dirsync noatime relatime nobarrier barrier data commit errors discard " +
	"vers minorversion hard soft softerr softreval nosoftreval proto port timeo retrans rsize wsize namlen nconnect sec xprtsec " +
	"ac noac acregmin acregmax acdirmin acdirmax nocto lookupcache nolock local_lock noresvport nordirplus fsc write " +
	"acl wsync nowsync recover_session rasize cache actimeo user_id group_id default_permissions allow_other max_read"

func describeMount(volume, path string, d vfs.Description) adminapi.Mount {
	m, nfs := d.Mount, strings.HasPrefix(d.Mount.Type, "nfs")
	described := adminapi.Mount{Volume: volume, Path: path, Type: m.Name(), Point: m.Point}
	if nfs || m.Local() {
		described.Source = m.Source
	}
	public := strings.Fields(publicOptions)
	options := slices.DeleteFunc(strings.Split(m.Options, ","), func(option string) bool {
		name, _, _ := strings.Cut(option, "=")
		return !slices.Contains(public, name)
	})
	described.Options = strings.Join(options, ",")

	concern := d.Unsafe()
	mooseFS := strings.HasPrefix(m.Source, "mfs#") || m.Type == "fuse.mfs" || m.Type == "fuse.moosefs"
	switch {
	case concern != "":
	case m.Type == "tmpfs" || m.Type == "ramfs" || m.Type == "overlay":
		concern = "its files do not outlive the machine or the container"
	case nfs && (slices.Contains(options, "soft") || slices.Contains(options, "nocto")):
		concern = "the options soft and nocto are untested. Mount with hard, and without nocto"
	case !nfs && !mooseFS && m.NeededCheck() == (vfs.Mount{}).NeededCheck(): // as for any unknown mount
		concern = "it is not among the tested or expected platforms"
	}
	described.Concerns = slices.DeleteFunc([]string{concern, m.Warning()}, func(text string) bool { return text == "" })
	return described
}
