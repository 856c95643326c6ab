package cluster_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

func playSettling(t *testing.T, brokers int, test func(s *scene)) {
	t.Helper()
	play(t, testcluster.Options{Brokers: brokers, Settings: []string{"kaas.address.settle.ms=35000"}}, test)
}

func (s *scene) restart(nodes ...int) {
	for _, node := range nodes {
		must.Succeed(s.t, s.Process(node).Stop())
	}
	for _, node := range nodes {
		time.Sleep(2 * time.Second)
		s.StartBroker(node)
	}
}

// expectSettling checks that exactly these nodes are standbys, lead nothing, and are missing in
// Metadata. Only the others are ready.
func (s *scene) expectSettling(nodes ...int) {
	s.t.Helper()
	client := s.client()
	defer client.Close()
	metadata, err := kmsg.NewPtrMetadataRequest().RequestWith(s.within(time.Second), client.SeedBrokers()[0])
	must.Succeed(s.t, err)
	for _, b := range s.assignment().Brokers {
		node, want := int(b.ID), assignment.Standby("")
		if slices.Contains(nodes, node) {
			want = assignment.Settling
		}
		listed := slices.ContainsFunc(metadata.Brokers, func(m kmsg.MetadataResponseBroker) bool { return m.NodeID == b.ID })
		if b.Standby != want || listed != (want == "") || s.leads(node) != listed {
			s.t.Fatalf("broker %d has the standby reason %q, want %q; listed: %t, leaders: %v", node, b.Standby, want, listed, s.leaders())
		}
		if err := s.Process(node).Broker().Ready(); listed && err != nil || !listed && !errors.Is(err, cluster.ErrSettling) {
			s.t.Fatalf("broker %d has the standby reason %q, and the readiness %v", node, b.Standby, err)
		}
	}
}

func (s *scene) expectHealthy() {
	s.t.Helper()
	client := s.client()
	defer client.Close()
	status, err := admin.New(client, time.Minute).Status(s.within(time.Minute))
	if err != nil || !status.AllClear() || len(status.Warnings) > 0 || len(status.Brokers) != s.Size() || len(s.Problems()) > 0 {
		s.t.Errorf("kaas status: %+v, %v; problems: %v", status, err, s.Problems())
	}
}

// An outdated address loses all packets to a broker, but none of its own.
func TestOutdatedAddressIsNoFault(t *testing.T) {
	playSettling(t, 3, func(s *scene) {
		node := s.others[0]
		s.restart(node)
		heal := s.Inject(s.CutLinks(func(_, to testcluster.Host) bool { return to.Node == node }))
		time.Sleep(25 * time.Second)
		s.expectSettling(node)
		s.expectHealthy()
		time.Sleep(5 * time.Second)
		heal()
		time.Sleep(13 * time.Second)
		s.expectSettling()
		s.expectHealthy()
	})
}

func TestCommandsReachASettlingBroker(t *testing.T) {
	playSettling(t, 2, func(s *scene) {
		s.restart(s.seed)
		time.Sleep(8 * time.Second)
		s.expectSettling(s.seed)
		s.expectHealthy()
		client := s.client()
		defer client.Close()
		commands := admin.New(client, time.Minute)
		survey, err := commands.Survey(s.within(time.Minute), nil, adminapi.CheckupQuery{})
		if err != nil || len(survey.Brokers) != 2 || slices.ContainsFunc(survey.Brokers, func(b admin.BrokerSurvey) bool { return b.Checkup == nil }) {
			s.t.Errorf("kaas doctor: %+v, %v", survey.Brokers, err)
		}
		outcome := commands.SetDrained(s.within(time.Minute), int32(s.seed), true, false)
		time.Sleep(2 * time.Second) // until the assignment is stored
		if b, _ := s.assignment().Broker(int32(s.seed)); b.Standby != assignment.Drained || outcome.Action != admin.Drained {
			s.t.Errorf("kaas brokers drain: %+v", outcome)
		}
	})
}

func TestWhichBrokersSettle(t *testing.T) {
	crash := func(s *scene, node int) {
		time.Sleep(2 * time.Second)
		s.Process(node).Kill()
		time.Sleep(2 * time.Second)
		s.StartBroker(node)
	}
	for name, test := range map[string]struct {
		change   func(*scene)
		settling []int
	}{
		"a new node id":               {func(s *scene) { s.AddBroker() }, nil},
		"a cold start":                {func(s *scene) { s.restart(1, 2, 3) }, nil},
		"a crash":                     {func(s *scene) { crash(s, 2) }, nil},
		"a crash during the wait":     {func(s *scene) { s.restart(2); crash(s, 2) }, []int{2}},
		"a new address, unfenced":     {func(s *scene) { s.StartBroker(2) }, []int{2}},
		"the next broker stops early": {func(s *scene) { s.restart(2); s.restart(1) }, []int{1, 2}},
		"the last leader stops early": {func(s *scene) {
			s.restart(3, 2)
			time.Sleep(time.Second)
			must.Succeed(s.t, s.Process(1).Stop())
			time.Sleep(15 * time.Second)
			s.StartBroker(1)
		}, []int{1}},
		"the last leader crashes": {func(s *scene) {
			s.restart(3, 2)
			time.Sleep(time.Second)
			s.Process(1).Kill()
			time.Sleep(15 * time.Second)
			s.StartBroker(1)
		}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			playSettling(t, 3, func(s *scene) {
				test.change(s)
				time.Sleep(12 * time.Second)
				s.expectSettling(test.settling...)
				s.expectHealthy()
			})
		})
	}
}

func TestSettlingDoesNotDelayTheReadinessOfAColdStart(t *testing.T) {
	for _, brokers := range []int{1, 3} {
		playSettling(t, brokers, func(s *scene) {
			for node := 1; node <= brokers; node++ {
				must.Succeed(s.t, s.Process(node).Stop())
			}
			s.StartBroker(1) // the last broker to stop may still be listed as alive
			for range 200 {
				time.Sleep(50 * time.Millisecond)
				if b := s.Process(1).Broker(); b != nil && errors.Is(b.Ready(), cluster.ErrSettling) {
					s.t.Fatalf("the first of %d brokers waits: %+v", brokers, s.assignment().Brokers)
				}
			}
			must.Succeed(s.t, s.Process(1).Broker().Ready())
		})
	}
}
