package limits

import (
	"io/fs"
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// Memory is what the machine has, or the lowest limit of the control groups that the process is in;
// in bytes, 0 when it is unknown.
func Memory() int64 {
	limit := CgroupMemory()
	var info unix.Sysinfo_t
	if err := unix.Sysinfo(&info); err != nil {
		return limit
	}
	physical := int64(info.Totalram) * int64(info.Unit)
	if limit == 0 {
		return physical
	}
	return min(limit, physical)
}

// CgroupMemory is the lowest memory limit, in bytes, of the process's control group and those above
// it; 0 when there is none.
func CgroupMemory() int64 {
	return cgroupMemory(os.DirFS("/"))
}

// cgroupMemory looks below a root directory.
func cgroupMemory(root fs.FS) int64 {
	lowest := int64(unlimited)
	for group := range cgroups(root, "memory") {
		file := "memory.limit_in_bytes"
		if group.v2 {
			file = "memory.max"
		}
		if limit, err := strconv.ParseInt(group.read(file), 10, 64); err == nil && limit > 0 {
			lowest = min(lowest, limit)
		}
	}
	if lowest == unlimited {
		return 0
	}
	return lowest
}

// unlimited is above every limit that means something: version 1 writes the largest multiple of a
// page.
const unlimited = 1 << 60
