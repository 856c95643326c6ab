package stores

import (
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/logends"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// openLogEnds first removes the stored ends if a release that ignores them has run since. It must
// precede this process's first assignment, which would hide that.
func (s *Stores) openLogEnds() error {
	root := s.Cluster.Root()
	o := s.options
	s.LogEnds = logends.New(logends.Options{Cluster: root, Node: o.Config.BrokerID, CheckLock: s.CheckLock, Logger: o.Logger})
	if assignment.IgnoresLogEnds(root) {
		return logends.Remove(root)
	}
	return nil
}
