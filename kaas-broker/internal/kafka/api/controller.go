package api

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// ActiveController is what administrators ask the controller itself for. Only the active controller
// can do it: the APIs that use it are forwarded to it. Where this broker is not the controller, the
// error is metastore.ErrNoController or active.ErrEnded.
type ActiveController interface {
	// Quorum tells how far each living broker follows the controller.
	Quorum() (active.Quorum, error)
	// Assign gives partitions to brokers that live, and returns when all brokers know it.
	Assign(ctx context.Context, leaders map[assignment.Key]int32) error
	// Remove forgets a dead broker that will not come back. active.ErrNeeded: it lives.
	Remove(ctx context.Context, node int32) error
}
