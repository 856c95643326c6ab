package simulation

import (
	"math"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const blockSize = 4 << 10

// runOut limits a volume to what it holds and t.Spare more, for the duration of the trouble.
func (c *Cluster) runOut(t Trouble) {
	limit := c.addLimit(t)
	time.Sleep(t.For)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.limits[t.Volume] = slices.DeleteFunc(c.limits[t.Volume], func(l *vfs.Limits) bool { return l == limit })
	c.applyLimitsLocked(t.Volume)
}

func (c *Cluster) addLimit(t Trouble) *vfs.Limits {
	c.mu.Lock()
	defer c.mu.Unlock()
	// A server without limits does not count.
	c.Volume(t.Volume).Server.SetLimits(vfs.Limits{Bytes: math.MaxInt64, Inodes: math.MaxInt64})
	usage, _ := c.Volume(t.Volume).Direct.Usage() // never fails in memory
	bytes, limit := usage.Total-usage.Free+t.Spare*blockSize, &vfs.Limits{}
	switch t.Kind {
	case NoInodes:
		limit.Inodes = usage.Inodes - usage.FreeInodes + t.Spare
	case NoQuota:
		limit.Quota = bytes
	default:
		limit.Bytes = bytes
	}
	c.limits[t.Volume] = append(c.limits[t.Volume], limit)
	c.applyLimitsLocked(t.Volume)
	return limit
}

// applyLimitsLocked sets the lowest limits of all troubles that meet the volume.
func (c *Cluster) applyLimitsLocked(volume string) {
	lower := func(a, b int64) int64 { // 0 is no limit
		if a == 0 || b == 0 {
			return a + b
		}
		return min(a, b)
	}
	var all vfs.Limits
	for _, l := range c.limits[volume] {
		all = vfs.Limits{Bytes: lower(all.Bytes, l.Bytes), Inodes: lower(all.Inodes, l.Inodes), Quota: lower(all.Quota, l.Quota)}
	}
	c.Volume(volume).Server.SetLimits(all)
}
