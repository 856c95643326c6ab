package limits

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
)

// CgroupCPUs is the CPU limit, in cores, of the process's control group or of the nearest one above it
// that has a limit; 0 when there is none.
func CgroupCPUs() float64 { return cgroupCPUs(os.DirFS("/")) }

func cgroupCPUs(root fs.FS) float64 {
	read := func(name ...string) string {
		text, _ := fs.ReadFile(root, path.Join(name...)) // a missing file sets no limit
		return strings.TrimSpace(string(text))
	}
	for line := range strings.Lines(read("proc/self/cgroup")) {
		_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
		controllers, group, _ := strings.Cut(rest, ":")
		for at, below := path.Join("/", group), ""; at != below; at, below = path.Dir(at), at {
			var limit string
			if controllers == "" {
				limit = read("sys/fs/cgroup", at, "cpu.max")
			} else if slices.Contains(strings.Split(controllers, ","), "cpu") {
				limit = read("sys/fs/cgroup/cpu", at, "cpu.cfs_quota_us") + " " + read("sys/fs/cgroup/cpu", at, "cpu.cfs_period_us")
			}
			var quota, period float64
			if _, err := fmt.Sscan(limit, &quota, &period); err == nil && quota > 0 && period > 0 {
				return quota / period
			}
		}
	}
	return 0
}
