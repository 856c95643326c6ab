package cluster_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/health"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

const partitions = 6

// scene is a cluster in virtual time with the topic "orders".
type scene struct {
	*testcluster.Cluster

	t *testing.T
	// controller is the first active controller, and others are the remaining nodes.
	controller int
	others     []int
	// seed is the node that clients ask first. The command line chooses one that answers.
	seed int
}

func play(t *testing.T, o testcluster.Options, test func(s *scene)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &scene{Cluster: testcluster.Start(t, o), t: t}
		defer s.End()
		time.Sleep(8 * time.Second)
		must.Succeed(s.t, s.Process(1).Broker().CreateTopic(t.Context(), "orders", partitions, nil))
		time.Sleep(7 * time.Second)
		s.controller, s.seed = s.Controller(), 1
		for node := 1; node <= o.Brokers; node++ {
			if node != s.controller {
				s.others, s.seed = append(s.others, node), node
			}
		}
		test(s)
	})
}

func (s *scene) client(options ...kgo.Opt) *kgo.Client {
	seeds := slices.Concat(s.Bootstrap()[s.seed-1:], s.Bootstrap()[:s.seed-1])
	client, _ := kgo.NewClient(append([]kgo.Opt{kgo.SeedBrokers(seeds...), kgo.Dialer(s.Client(1)), kgo.DisableClientMetrics()}, options...)...)
	return client
}

func (s *scene) within(d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(s.t.Context(), d)
	s.t.Cleanup(cancel)
	return ctx
}

func (s *scene) assignment() *assignment.Assignment {
	s.t.Helper()
	a, err := s.Assignment()
	must.Succeed(s.t, err)
	return a
}

// leaders returns the node that each partition of the topic is assigned to.
func (s *scene) leaders() (nodes []int) {
	topic, _ := s.assignment().Named("orders")
	for _, p := range topic.Partitions {
		nodes = append(nodes, int(p.Assigned))
	}
	return nodes
}

func (s *scene) leads(node int) bool { return slices.Contains(s.leaders(), node) }

func (s *scene) lists(kind declare.ProblemKind) bool {
	return slices.ContainsFunc(s.Problems(), func(p health.Problem) bool { return p.Kind == string(kind) })
}

// isolate cuts a node from all other brokers.
func (s *scene) isolate(node int) testcluster.Fault {
	return s.CutLinks(func(from, to testcluster.Host) bool {
		return from.Node != testcluster.Clients && (from.Node == node || to.Node == node)
	})
}

// coordinatedBy returns a group id or transactional id whose coordinator is a node.
func (s *scene) coordinatedBy(node int) string {
	slots := s.assignment().Slots
	for i := range 1000 {
		if id := fmt.Sprint("id-", i); int(slots[slot.Of(id, len(slots))].Leader) == node {
			return id
		}
	}
	s.t.Fatalf("broker %d coordinates nothing", node)
	return ""
}
