package testcluster

import (
	"io/fs"
	"path"
	"strings"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Machine is where offline commands run: file systems by their mount points, which must not be nested.
// A test may add others, such as a vfs.Mem at /backup or a volume of another cluster.
type Machine map[string]vfs.FS

// Machine mounts the cluster's volumes at the brokers' paths. No fault affects these mounts.
func (c *Cluster) Machine() Machine {
	m := make(Machine)
	for _, v := range c.volumes {
		m[v.Path] = v.Direct
	}
	return m
}

// OpenFS is for cli.Process.
func (m Machine) OpenFS(name string) (vfs.FS, error) {
	for point, mounted := range m {
		if inside, is := strings.CutPrefix(path.Clean(name)+"/", point+"/"); is {
			sub := subtree{mounted, path.Clean(inside)}
			root, err := sub.OpenDir(".")
			if err != nil {
				return nil, err
			}
			return sub, root.Close()
		}
	}
	return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
}

// subtree is a directory of a file system that stays open.
type subtree struct {
	vfs.FS

	root string
}

func (s subtree) OpenDir(name string) (vfs.Dir, error) { return s.FS.OpenDir(path.Join(s.root, name)) }

func (s subtree) MkdirAll(name string) error { return s.FS.MkdirAll(path.Join(s.root, name)) }
func (s subtree) Close() error               { return nil }
