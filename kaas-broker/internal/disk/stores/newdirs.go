package stores

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/dirlock"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// A file system that is not mounted leaves an empty or a missing directory, and so does a new cluster.
// A broker never uses a directory below a mount point of this machine on which nothing is mounted,
// because its files can only be older than the mount. It begins to use a directory without data of kaas
// only if nothing else suggests a missing mount:
//
//   - No other directory of the broker shows that this one has been in use.
//   - It is on a shared file system, if an earlier start found it on one.
//   - With a node id, it is on a shared file system. If the data directory is local, the cluster has
//     one machine, and its other directories may be local too.
//
// Otherwise the operator has to say that it is new, with Init, or the platform, with
// Options.MayCreateCluster. These checks only read, and come before anything is created.

const volumeIdentityName = ".kaas-volume.json"

// directory is what a broker finds at a configured path.
type directory struct {
	kind, path string
	missing    bool
	entries    []vfs.Entry
	mount      vfs.Mount // of the part of the path that exists
}

func (open Opener) examine(kind, path string) (directory, error) {
	d := directory{kind: kind, path: path}
	if err := d.read(open); err != nil {
		return d, fmt.Errorf("open %s %s: %w", kind, path, err)
	}
	return d, nil
}

func (d *directory) read(open Opener) error {
	path, err := filepath.Abs(d.path)
	if err != nil {
		return err
	}
	existing, err := open.existingPart(path)
	if err != nil {
		return err
	}
	disk, err := open.Open(existing, vfs.OSOptions{})
	if err != nil {
		return err
	}
	defer disk.Close()
	description, _ := vfs.Describe(disk)
	d.mount = description.Mount
	d.missing = existing != path
	if d.missing {
		return nil
	}
	root, err := disk.OpenDir(".")
	if err != nil {
		return err
	}
	defer root.Close()
	d.entries, err = root.List()
	return err
}

func (d directory) has(name string) bool {
	return slices.ContainsFunc(d.entries, func(e vfs.Entry) bool { return e.Name == name })
}

func (d directory) isEmpty() bool {
	return !slices.ContainsFunc(d.entries, func(e vfs.Entry) bool {
		return e.Name != dirlock.DirName && e.Name != InitName && e.Name != "lost+found"
	})
}

// isUsed reports whether a broker has given the directory a volume's or a cluster's id.
func (d directory) isUsed() bool { return d.has(volumeIdentityName) || d.has(clusterdir.IdentityName) }

// String describes a directory that is not used.
func (d directory) String() string {
	state := "has no data of kaas"
	if d.missing {
		state = "is missing"
	} else if d.isEmpty() {
		state = "is empty"
	}
	return d.kind + " " + d.path + " " + state
}

// admitDirectories refuses a start that would take a missing mount for a new directory.
func (o Options) admitDirectories(ctx context.Context) error {
	if err := cmp.Or(o.RefuseUnmounted(o.Config.DataDir), o.RefuseUnmounted(o.Config.ClusterDir)); err != nil {
		return err
	}
	doubt, err := o.findDoubt()
	if err != nil || doubt == "" {
		return err
	}
	if o.MayCreateCluster == nil {
		return fmt.Errorf("%s: %w. Mount it, and start again. Only for a new cluster, run this once: %s", doubt, ErrNotMounted, o.initCommand())
	}
	refusal := o.MayCreateCluster(ctx)
	if refusal == nil {
		return nil
	}
	// The cluster that the platform has seen may be one that another broker has just created here.
	if doubt, err = o.findDoubt(); err != nil || doubt == "" {
		return err
	}
	return fmt.Errorf("%s: %w: %w", doubt, ErrNotMounted, refusal)
}

// findDoubt says why the data or the cluster directory may be a missing mount, or returns "". It
// returns an error if that is certain.
func (o Options) findDoubt() (string, error) {
	c := o.Config
	data, err := o.OpenFS.examine("data directory", c.DataDir)
	if err != nil {
		return "", err
	}
	cluster, err := o.OpenFS.examine("cluster directory", c.ClusterDir)
	if err != nil {
		return "", err
	}
	switch {
	case data.has(volumeIdentityName) && !cluster.has(clusterdir.IdentityName) && !cluster.has(slotsName):
		// The identity file is written after the cluster id. With the slots, only that id is lost.
		return "", otherClusterDir(c, clusterdir.ErrMissing)
	case data.has(volumeIdentityName), kafkaEntry(data.entries) != "": // refuseKafkaData has better advice
		return "", nil
	case cluster.isUsed() && isSeparate(c):
		return o.doubtDataOfCluster()
	case cluster.isUsed():
		return "", nil
	}
	doubt, err := o.doubt(data, true)
	if err != nil || doubt != "" || !isSeparate(c) {
		return doubt, err
	}
	return o.doubt(cluster, isShared(data.mount))
}

// doubtDataOfCluster examines a data directory without an identity file, beside a cluster directory
// that has an id.
func (o Options) doubtDataOfCluster() (string, error) {
	c := o.Config
	root, err := o.OpenFS.Dir(c.ClusterDir, ".")
	if err != nil {
		return "", fmt.Errorf("cluster directory %s: %w", c.ClusterDir, err)
	}
	defer root.Close()
	a, err := assignment.Read(root)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("cluster directory %s: %w", c.ClusterDir, err)
	}
	assigned := err == nil
	// The assignment is written after the identity file, so brokers that start together read in
	// this order.
	data, err := o.OpenFS.examine("data directory", c.DataDir)
	switch {
	case err != nil || data.has(volumeIdentityName):
		return "", err
	case !assigned:
		return o.doubt(data, true)
	case slices.ContainsFunc(a.Topics(), func(t *assignment.Topic) bool { return data.has(t.Name) }), data.has(assignmentVersionName):
		return "", nil // it has only lost its identity file
	case hasLiveTopic(a):
		return "", fmt.Errorf("%s, and cluster directory %s has topics: %w", data, c.ClusterDir, ErrNotMounted)
	case data.has(InitName):
		return "", nil
	default:
		return fmt.Sprintf("%s, and brokers have used cluster directory %s", data, c.ClusterDir), nil
	}
}

// doubt says why a directory that is not used may be a missing mount, or returns "". others says that
// the brokers of a cluster may run on other machines.
func (o Options) doubt(d directory, others bool) (string, error) {
	if d.has(InitName) || isShared(d.mount) {
		return "", nil
	}
	recorded, err := o.Mounts.RecordedType(d.path)
	switch {
	case err != nil:
		return "", err
	case isSharedType(recorded):
		return fmt.Sprintf("%s, and is on %s, but an earlier start found it on %s", d, d.mount.Name(), recorded), nil
	case o.Config.Mode == config.ModeCluster && others:
		return fmt.Sprintf("%s, and is not on a shared file system but on %s", d, d.mount.Name()), nil
	}
	return "", nil
}

// admitNewVolume is volumes.Options.AdmitNew.
func (s *Stores) admitNewVolume(v config.Volume) error {
	o := s.options
	if o.OpenVolume != nil || o.MayCreateCluster != nil || o.Lock != nil {
		return nil
	}
	d, err := o.OpenFS.examine("directory", v.Path)
	if err != nil || d.isUsed() {
		return err
	}
	if err := o.RefuseUnmounted(v.Path); err != nil {
		return err
	}
	data := s.fileSystems.mounts.describe(mountedVolume{assignment.DefaultVolume, o.Config.DataDir})
	doubt, err := o.doubt(d, isShared(data.Mount))
	if err != nil || doubt == "" {
		return err
	}
	return fmt.Errorf("%s: %w. Mount it. Only if this is the new volume, run: %s --log-dirs %s=%s", doubt, ErrNotMounted, o.initCommand(), v.Name, v.Path)
}

func (o Options) initCommand() string {
	command := "kaas init --data-dir " + o.Config.DataDir
	if isSeparate(o.Config) {
		command += " --cluster-dir " + o.Config.ClusterDir
	}
	return command
}

// sharedTypes are the file systems, besides those of FUSE, that several machines can mount.
var sharedTypes = []string{
	"9p", "beegfs", "ceph", "cifs", "fuse", "gfs2", "gpfs", "lustre", "nfs", "nfs4", "ocfs2", "panfs", "smb3", "virtiofs", "wekafs", //nolint:misspell // Lustre is a name.
}

// isShared is false for the root file system: a missing mount leaves a directory on that, whatever its type.
func isShared(m vfs.Mount) bool { return m.Point != "/" && isSharedType(m.Type) }

func isSharedType(name string) bool {
	return slices.Contains(sharedTypes, name) || strings.HasPrefix(name, "fuse.")
}

// recordMounts lets a later start tell that the file system of a directory is not mounted.
func (o Options) recordMounts() {
	if err := errors.Join(o.Mounts.Record(o.Config.DataDir), o.Mounts.Record(o.Config.ClusterDir)); err != nil {
		o.Logger.Debug().Err(err).Msg("cannot record the mount points of the directories")
	}
}
