package formatlevel

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	peerv1 "github.com/kaas-rs/kaas/kaas-broker/internal/base/proto/kaas/peer/v1"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

// surveyTimeout is how long a broker has to answer.
const surveyTimeout = 2 * time.Second

// survey has the answers of all registered brokers, this one first.
type survey []answer

type answer struct {
	node   int32
	fenced bool
	status *peerv1.DescribeFormatResponse // nil after an error
	err    error
}

func (c *controller) survey(ctx context.Context) survey {
	self := c.broker.options.Node
	answers := survey{{node: self, status: c.broker.describe()}}
	if c.term.Peers == nil {
		return answers
	}
	others := slices.DeleteFunc(slices.Clone(c.term.Ledger.Current().Brokers), func(b assignment.Broker) bool { return b.ID == self })
	answers = append(answers, make(survey, len(others))...)
	ctx, cancel := context.WithTimeout(ctx, surveyTimeout)
	defer cancel()
	var asking sync.WaitGroup
	for i, other := range others {
		asking.Go(func() {
			status, err := describePeer(ctx, c.term.Peers(), other)
			answers[i+1] = answer{other.ID, other.State == assignment.Fenced, status, err}
		})
	}
	asking.Wait()
	return answers
}

// support fails unless every broker supports a level. One that does not answer may be frozen, and
// of an earlier release.
func (s survey) support(level clusterdir.Level) error {
	for _, a := range s {
		if a.err != nil {
			return fmt.Errorf("broker %d does not answer; start it, or if it is gone for good, run kaas brokers unregister %[1]d: %w",
				a.node, a.err)
		}
		if highest := a.status.GetHighestLevel(); highest < int32(level) {
			return fmt.Errorf("broker %d only supports levels up to %d; upgrade it first", a.node, highest)
		}
	}
	return nil
}

// agree fails if a broker's settings ask for another level. It would undo the change when it becomes
// the active controller.
func (s survey) agree(level clusterdir.Level) error {
	for _, a := range s {
		if configured := a.status.GetConfiguredLevel(); configured != 0 && configured != int32(level) {
			return fmt.Errorf("broker %d has the setting %s=%d", a.node, Feature, configured)
		}
	}
	return nil
}

// applied fails unless every broker that is not fenced follows the format of an epoch.
func (s survey) applied(epoch int64) error {
	for _, a := range s {
		switch {
		case a.fenced || a.hasApplied(epoch):
		case a.err != nil:
			return fmt.Errorf("broker %d does not answer: %w", a.node, a.err)
		default:
			return fmt.Errorf("broker %d has not applied the level yet", a.node)
		}
	}
	return nil
}

func (s survey) hasApplied(node int32, epoch int64) bool {
	return slices.ContainsFunc(s, func(a answer) bool { return a.node == node && a.hasApplied(epoch) })
}

// hasApplied is always true for a broker that can write nothing above the base level.
func (a answer) hasApplied(epoch int64) bool {
	return a.err == nil && (a.status.GetAppliedEpoch() == epoch || a.status.GetHighestLevel() == int32(clusterdir.BaseLevel))
}
