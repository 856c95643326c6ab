package limits

import (
	"io/fs"
	"iter"
	"path"
	"slices"
	"strings"
)

// cgroup is the directory of a control group.
type cgroup struct {
	root fs.FS
	dir  string
	v2   bool
}

// read returns the text of a file, and "" for a missing one, which sets no limit.
func (c cgroup) read(file string) string {
	text, _ := fs.ReadFile(c.root, path.Join(c.dir, file))
	return strings.TrimSpace(string(text))
}

// cgroups yields the process's control group for a controller, and each one above it. In a
// container the group's path often exists only on the host, and the limit is that of the root.
func cgroups(root fs.FS, controller string) iter.Seq[cgroup] {
	return func(yield func(cgroup) bool) {
		text, _ := fs.ReadFile(root, "proc/self/cgroup")
		for line := range strings.Lines(string(text)) {
			_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
			controllers, group, found := strings.Cut(rest, ":")
			mount, v2 := "sys/fs/cgroup", controllers == ""
			if !found || !v2 && !slices.Contains(strings.Split(controllers, ","), controller) {
				continue
			}
			if !v2 {
				mount = path.Join(mount, controller)
			}
			for at, below := path.Join("/", group), ""; at != below; at, below = path.Dir(at), at {
				if !yield(cgroup{root, path.Join(mount, at), v2}) {
					return
				}
			}
		}
	}
}
