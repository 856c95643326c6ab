package simulation

import (
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/health"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/stalls"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

func (c *Cluster) listsProblem() bool {
	return slices.ContainsFunc(c.Problems(), func(p health.Problem) bool { return p.Severity != string(declare.SeverityWarning) })
}

// ExpectNoProblems wants all problems and warnings to end within a minute. Troubles must be over.
func (c *Cluster) ExpectNoProblems() {
	for deadline := time.Now().Add(stalls.Limit); len(c.Problems()) > 0; time.Sleep(time.Second) {
		if time.Now().After(deadline) {
			c.t.Errorf("all is healed, but these problems are listed: %+v", c.Problems())
			return
		}
		c.Revive() // a broker may have ended after the last trouble
	}
}
