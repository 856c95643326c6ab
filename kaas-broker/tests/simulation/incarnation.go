package simulation

import (
	"slices"
	"strconv"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// noteIncarnation records the number that a file call has registered for the process, if any.
func (p *process) noteIncarnation(op vfs.Op) {
	if op.Kind != vfs.OpMkdir || !op.After || op.Err != nil || op.Path != config.ClusterName+"/incarnations" {
		return
	}
	if number, err := strconv.ParseInt(op.Name, 10, 64); err == nil {
		p.incarnation.Store(number + 1)
	}
}

// isReplaced reports whether another process has registered with the same node id after p. The
// order of their starts does not decide: a process may be frozen before it registers.
func (c *Cluster) isReplaced(p *process) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.ContainsFunc(c.all, func(other *process) bool {
		return other.node == p.node && other.incarnation.Load() > p.incarnation.Load()
	})
}
