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

// recurringMemory is how long a broker lists a fault that has recurred.
const recurringMemory = 5 * time.Minute

func endsWithItsCause(p health.Problem) bool {
	recurring := []declare.ProblemKind{declare.WritesFailing, declare.CommitsSlow, declare.BrokerSlow, declare.RequestsSlow}
	return !slices.Contains(recurring, declare.ProblemKind(p.Kind))
}

// ExpectNoProblems wants all problems and warnings to end within a minute, and those of recurring
// faults within a minute of recurringMemory. Troubles must be over.
func (c *Cluster) ExpectNoProblems() {
	for deadline := time.Now().Add(stalls.Limit); len(c.Problems()) > 0; time.Sleep(time.Second) {
		if late := time.Since(deadline); late > recurringMemory || late > 0 && slices.ContainsFunc(c.Problems(), endsWithItsCause) {
			c.t.Errorf("all is healed, but these problems are listed: %+v", c.Problems())
			return
		}
		c.Revive() // a broker may have ended after the last trouble
	}
}
