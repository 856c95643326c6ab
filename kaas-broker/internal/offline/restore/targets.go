package restore

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/dirlock"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const markName = ".kaas-restore"

// mark shows that a directory is the target of a restore. Only the cluster directory's is updated.
type mark struct {
	Snapshot string `json:"snapshot"`
	// Identity is the cluster.json with which the restore began.
	Identity string `json:"identity"`
	Token    string `json:"token"`
	// ClusterDirOnly keeps a run with that option from finishing a whole restore.
	ClusterDirOnly bool `json:"clusterDirOnly,omitempty"`
	// Filled means that all files are in place, and that the repair may have changed them.
	Filled bool `json:"filled,omitempty"`
	// Claim is the epoch of the last run. A higher claim is a broker's.
	Claim storage.Epoch `json:"claim"`
}

// readMark returns the zero value if the directory has no readable mark.
func readMark(dir vfs.Dir) (m mark) {
	data, err := vfs.ReadFile(dir, markName, 1<<12)
	if err != nil || json.Unmarshal(data, &m) != nil {
		return mark{}
	}
	return m
}

func (m mark) write(dir vfs.Dir) error {
	data, err := json.Marshal(m)
	return cmp.Or(err, vfs.WriteFileAtomic(dir, markName, append(data, '\n')))
}

// targets are the directories of the new cluster.
type targets struct {
	options  stores.Options
	snapshot *snapshots.Snapshot
	all      []config.Volume // the cluster directory comes first
	mark     mark
}

func directories(c *config.Config) []config.Volume {
	return append([]config.Volume{{Name: volumes.ClusterDir, Path: c.ClusterDir}}, c.AllVolumes()...)
}

// refuseTargetsInSnapshots keeps a cluster from being deleted along with a snapshot or its copy.
func refuseTargetsInSnapshots(c *config.Config, sources []vfs.Dir) error {
	for _, v := range directories(c) {
		if v.Path == "" {
			continue
		}
		target := resolve(v.Path)
		if slices.Contains(strings.Split(filepath.ToSlash(target), "/"), snapshots.DirName) {
			return fmt.Errorf("%s is inside %s: restore to another directory", v.Path, snapshots.DirName)
		}
		for _, source := range sources {
			if below, err := filepath.Rel(resolve(source.Path()), target); err == nil && filepath.IsLocal(below) {
				return fmt.Errorf("%s is inside the snapshot %s: restore to another directory", v.Path, source.Path())
			}
		}
	}
	return nil
}

// resolve makes a path absolute, and follows the symbolic links in the part that exists.
func resolve(name string) string {
	name, _ = filepath.Abs(name)
	if resolved, err := filepath.EvalSymlinks(name); err == nil {
		return resolved
	}
	if parent := filepath.Dir(name); parent != name {
		return filepath.Join(resolve(parent), filepath.Base(name))
	}
	return name
}

// examineTargets changes nothing. It fails unless each directory is missing, is empty, or belongs to a
// restore of this snapshot on which no broker has started.
func (r *restore) examineTargets() (*targets, error) {
	identity, err := r.identity()
	if err != nil {
		return nil, err
	}
	t := &targets{options: r.Stores, snapshot: r.snapshot, all: directories(r.Stores.Config), mark: mark{
		Snapshot: r.snapshot.Inventory.ID, Identity: string(identity), Token: rand.Text(), ClusterDirOnly: r.ClusterDirOnly, Claim: storage.NoEpoch,
	}}
	if r.ClusterDirOnly {
		t.all = t.all[:1]
	}
	for _, v := range t.all {
		if err := t.within(v, false, func(dir vfs.Dir) error { return t.examine(v, dir) }); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	return t, nil
}

func (t *targets) within(v config.Volume, create bool, work func(vfs.Dir) error) error {
	dir, err := t.options.OpenBare(v, create)
	if err != nil {
		return err
	}
	defer dir.Close()
	return work(dir)
}

func (t *targets) examine(v config.Volume, dir vfs.Dir) error {
	entries, err := dir.List()
	if err != nil {
		return err
	}
	found, begun := readMark(dir), false
	if v.Name == volumes.ClusterDir {
		identity, _ := vfs.ReadFile(dir, clusterdir.IdentityName, int64(len(t.mark.Identity)))
		begun = string(identity) == t.mark.Identity
		same := found.Snapshot == t.mark.Snapshot && found.Identity == t.mark.Identity && found.ClusterDirOnly == t.mark.ClusterDirOnly
		if claim, err := storage.HighestEpoch(dir); same && (begun || err == nil && claim == found.Claim) {
			t.mark = found
		}
	}
	if found.Token == t.mark.Token {
		return nil
	}
	for _, entry := range entries {
		if !t.isIgnored(entry.Name) && !(begun && entry.Name == clusterdir.IdentityName) && !t.leadsToTarget(filepath.Join(v.Path, entry.Name)) {
			return fmt.Errorf("%s is not empty: it has %s; restore to empty directories, which may keep only %s",
				v.Path, entry.Name, snapshots.DirName)
		}
	}
	if t.mark.Filled {
		return fmt.Errorf("%s was not part of the restore that the other directories have: empty them all, and begin again", v.Path)
	}
	return nil
}

// isIgnored reports whether an entry holds snapshots or the lock, or belongs to the file system, as
// .snapshot does. The volume of a cluster directory that is restored alone keeps its own files too.
func (t *targets) isIgnored(name string) bool {
	hidden := strings.HasPrefix(name, ".") && (t.mark.ClusterDirOnly || !strings.HasPrefix(name, ".kaas-"))
	return hidden || name == snapshots.DirName || name == dirlock.DirName || name == stores.InitName || name == "lost+found"
}

// leadsToTarget reports whether a path is the cluster directory, or one of its parents.
func (t *targets) leadsToTarget(entry string) bool {
	if t.options.Memory != nil {
		return filepath.Base(entry) == config.ClusterName
	}
	entry, entryErr := filepath.Abs(entry)
	cluster, clusterErr := filepath.Abs(t.all[0].Path)
	below, err := filepath.Rel(entry, cluster)
	return errors.Join(entryErr, clusterErr, err) == nil && filepath.IsLocal(below)
}

// begin makes brokers refuse the target, marks its directories, and writes the cluster's files.
func (t *targets) begin() error {
	for _, v := range t.all {
		err := t.within(v, true, func(dir vfs.Dir) error {
			if v.Name == volumes.ClusterDir {
				if err := vfs.WriteFileAtomic(dir, clusterdir.IdentityName, []byte(t.mark.Identity)); err != nil {
					return err
				}
			}
			return t.mark.write(dir)
		})
		if err != nil {
			return fmt.Errorf("begin the restore in %s: %w", v.Path, err)
		}
	}
	return t.within(t.all[0], false, func(cluster vfs.Dir) error {
		for _, f := range t.snapshot.Inventory.ClusterFiles {
			if err := t.writeClusterFile(cluster, f); err != nil {
				return fmt.Errorf("restore %s: %w", f.Name, err)
			}
		}
		return nil
	})
}

func (t *targets) writeClusterFile(cluster vfs.Dir, f snapshots.File) error {
	data, err := t.snapshot.ReadClusterFile(f)
	if err != nil || f.Name == clusterdir.IdentityName {
		return err
	}
	parent, name := path.Split(f.Name)
	dir, err := snapshots.MakePath(cluster, path.Clean(parent))
	if err != nil {
		return err
	}
	defer dir.Close()
	if f.IsDir() {
		return nil
	}
	return vfs.WriteFileAtomic(dir, name, data)
}
