package cluster

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/trial"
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

func (s *singleState) Assigned() (partitions, slots int) {
	return s.options.Catalog.Snapshot().Partitions(), s.options.Stores.Slots.Count()
}

// Leaderless does not ask the view, which would move each such partition to the front of the
// takeover queue.
func (s *singleState) Leaderless() int {
	return s.options.Catalog.Snapshot().Partitions() - s.partitions.Health().Served
}

func (*singleState) BrokerStates() map[assignment.BrokerState]int {
	return map[assignment.BrokerState]int{assignment.Alive: 1}
}

func (*singleState) PolicyAge() time.Duration { return 0 }

func (*singleState) Session() (Session, bool) { return Session{}, false }

func (*singleState) Neighbors(context.Context) (Neighborhood, bool) { return Neighborhood{}, false }

func (s *singleState) Trials() *trial.Prover { return s.trials }
