package cluster

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// singleController is api.ActiveController for a single broker, which leads everything already.
type singleController struct {
	node     int32
	follower *catalog.Follower
}

func (o singleController) Quorum() (active.Quorum, error) {
	applied := o.follower.Applied()
	return active.Quorum{
		Leader: o.node, Decided: applied,
		Followers: []active.Follower{{Node: o.node, Applied: applied, Heard: time.Now()}},
	}, nil
}

func (singleController) Assign(context.Context, map[assignment.Key]int32) error { return nil }

func (singleController) Remove(context.Context, int32) error { return active.ErrNeeded }

// memberController is api.ActiveController for a member. It holds the active.Controller of the current term.
type memberController struct {
	current atomic.Pointer[termController] // nil while another broker is the controller
}

type termController struct {
	*active.Controller

	assignments *assignment.Store
}

func (a *memberController) Quorum() (active.Quorum, error) {
	o := a.current.Load()
	if o == nil {
		return active.Quorum{}, metastore.ErrNoController
	}
	return o.Quorum(), nil
}

func (a *memberController) Assign(ctx context.Context, leaders map[assignment.Key]int32) error {
	o := a.current.Load()
	if o == nil {
		return metastore.ErrNoController
	}
	return o.Assign(ctx, leaders)
}

func (a *memberController) Remove(ctx context.Context, node int32) error {
	o := a.current.Load()
	if o == nil {
		return metastore.ErrNoController
	}
	if err := o.Remove(node); err != nil {
		return err
	}
	// The next controller must not list the broker again. An empty choice waits until the assignment
	// has the removal, and an empty change writes it.
	if err := o.Assign(ctx, nil); err != nil {
		return err
	}
	_, err := o.assignments.Change(ctx, func(*assignment.Draft) error { return nil })
	if errors.Is(err, assignment.ErrNotWritten) {
		return nil // it is in effect, and is written once the volume has space
	}
	return err
}

// peerHeartbeat is when another broker last wrote to the cluster directory, as far as this
// controller has heard.
func (a *memberController) peerHeartbeat() time.Time {
	if o := a.current.Load(); o != nil {
		return o.PeerHeartbeat()
	}
	return time.Time{}
}
