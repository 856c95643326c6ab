package broker

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// ClusterProblems asks every broker that is not fenced for its full volumes, damaged partitions and
// other problems, which takes three seconds at most. The result is sorted, and lists each problem
// once, or once for each broker that has it if its scope is declare.ScopeBroker. complete is false
// if a broker did not answer, so a problem that is missing may still exist. It includes warnings.
func (b *Broker) ClusterProblems(ctx context.Context) (problems []declare.Problem, complete bool) {
	return b.observed.Problems.Gather(ctx, b.cluster.PeerClient(), b.cluster.Assignment().Brokers)
}

// SetProblems replaces the problems that source, such as a platform's controller, has added to this
// broker; nil removes them. They show in the log, /healthz, the status page, `kaas status` and
// ClusterProblems. Only Message is required. Set Topic if it names one: clients that may not describe
// that topic do not get the message.
func (b *Broker) SetProblems(source string, problems []declare.Problem) {
	b.observed.Problems.Set(source, problems)
}
