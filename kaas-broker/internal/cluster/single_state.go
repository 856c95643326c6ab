package cluster

import (
	"context"
	"net/http"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/trial"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// singleState implements State for Single.
type singleState struct {
	options *Options
	trials  *trial.Prover
	// Set by Attach.
	partitions *ownership.Manager
	view       api.Cluster
}

func (*singleState) IsController() bool { return true }

func (*singleState) Incarnation() int64 { return 0 }

func (s *singleState) View() api.Cluster { return s.view }

func (*singleState) Ready() error { return nil }

func (*singleState) AwaitUnfenced(context.Context) {}

func (s *singleState) Assigned() (partitions, slots int) {
	return s.options.Catalog.Snapshot().Partitions(), s.options.Stores.Slots.Count()
}

// Leaderless does not ask the view, which would move each such partition to the front of the
// takeover queue.
func (s *singleState) Leaderless() int {
	return s.options.Catalog.Snapshot().Partitions() - s.partitions.Availability().Served
}

func (*singleState) BrokerStates() map[assignment.BrokerState]int {
	return map[assignment.BrokerState]int{assignment.Alive: 1}
}

func (s *singleState) Assignment() *assignment.Assignment {
	c := s.options.Config
	self := assignment.Broker{ID: c.BrokerID, State: assignment.Alive, Rack: c.Rack, Listeners: s.options.Advertised.Endpoints()}
	return assignment.With(assignment.Assignment{Controller: c.BrokerID, Brokers: []assignment.Broker{self}}, nil)
}

func (s *singleState) Leader(topic *catalog.Topic, partition int32) int32 {
	if _, leads := s.partitions.Own(assignment.Key{Topic: topic.ID, Partition: partition}); leads {
		return s.options.Config.BrokerID
	}
	return api.NoBroker
}

func (*singleState) Moves(assignment.Key) []active.Move { return nil }

func (*singleState) FencingReason(int32) string { return "" }

func (*singleState) Heartbeats() []active.BrokerHistory { return nil }

func (*singleState) PeerClient() *http.Client { return nil }

func (*singleState) PolicyAge() time.Duration { return 0 }

func (*singleState) Session() (Session, bool) { return Session{}, false }

func (*singleState) BrokenLinks() []int32 { return nil }

func (*singleState) Failures() api.Failures { return nil }

func (*singleState) Settling(context.Context) bool { return false }

func (*singleState) DropsOut() bool { return false }

func (*singleState) Neighbors(context.Context) (Neighborhood, bool) { return Neighborhood{}, false }

func (s *singleState) Trials() *trial.Prover { return s.trials }

func (*singleState) SlowBrokers() []int32 { return nil }
