package control

import (
	"context"
	"net/http"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster/mirror"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// Brokers are the brokers that one term governs. They are all that differs between a single broker
// and a cluster. A term calls the methods up to Run once each, in this order, except for the
// first two.
type Brokers interface {
	// Publish applies each new assignment on this broker.
	Publish(*assignment.Assignment)
	// CheckClaim follows each write of the assignment or the policy. An error ends the term.
	CheckClaim() error
	// Prepare adapts the inherited assignment before anything else uses it.
	Prepare(context.Context, *assignment.Store) error
	// Open lets the brokers join. arrived takes the partitions that they report on a new volume, and
	// does not block. Close undoes it.
	Open(assignments *assignment.Store, policies *policy.Store, arrived func([]active.Led))
	// ConfigureStore adds what the topic store has to ask of the brokers.
	ConfigureStore(*metastore.Options)
	// Mirrors is how mirrors reach the leaders and the group coordinators.
	Mirrors() mirror.Brokers
	// IsDead reports whether the owner of a journal has ended. It is called concurrently.
	IsDead(journalOwner string) bool
	// Run supervises the brokers until ctx ends. Returning earlier ends the term.
	Run(context.Context) error
	Close()

	// Propagated waits some seconds for all brokers to apply a version of the assignment, and the
	// policy that it names. The error wraps active.ErrUnconfirmed.
	Propagated(context.Context, assignment.Version) error
	// PeerClient reaches the other brokers. It is nil for a single broker, and until the keys are read.
	PeerClient() *http.Client
	// Remove forgets a dead broker. The error says why that is refused.
	Remove(node int32) error
}
