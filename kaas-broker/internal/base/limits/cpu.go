package limits

import (
	"fmt"
	"io/fs"
	"os"
)

// CgroupCPUs is the CPU limit, in cores, of the process's control group or of the nearest one above
// it that has a limit; 0 when there is none.
func CgroupCPUs() float64 { return cgroupCPUs(os.DirFS("/")) }

func cgroupCPUs(root fs.FS) float64 {
	for group := range cgroups(root, "cpu") {
		limit := group.read("cpu.max")
		if !group.v2 {
			limit = group.read("cpu.cfs_quota_us") + " " + group.read("cpu.cfs_period_us")
		}
		var quota, period float64
		if _, err := fmt.Sscan(limit, &quota, &period); err == nil && quota > 0 && period > 0 {
			return quota / period
		}
	}
	return 0
}
