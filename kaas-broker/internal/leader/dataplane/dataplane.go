// Package dataplane gives the control plane access to this broker's partitions and coordinator.
//
// In a cluster both are created after the first assignment has arrived, because it has the number of
// coordinator slots. By then the broker may be controller and get calls from its peers already.
package dataplane

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/mirror/fetcher"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/snapshotpart"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator"
)

// Plane is what a broker serves clients from.
type Plane struct {
	Partitions *ownership.Manager
	Groups     *coordinator.Coordinator
	Mirrors    *fetcher.Fetcher
	Snapshots  *snapshotpart.Participant
}

// ErrStarting means that the data plane does not exist yet.
var ErrStarting = errors.New("this broker is still starting")

// Ref refers to a Plane that may not exist yet. It is safe for concurrent use.
type Ref struct {
	plane atomic.Pointer[Plane]
	set   chan struct{} // closed by Set
}

// NewRef returns a Ref without a Plane.
func NewRef() *Ref { return &Ref{set: make(chan struct{})} }

// Set provides the Plane. It must be called at most once.
func (r *Ref) Set(p Plane) {
	r.plane.Store(&p)
	close(r.set)
}

// Get returns the Plane, or ErrStarting.
func (r *Ref) Get() (*Plane, error) {
	if p := r.plane.Load(); p != nil {
		return p, nil
	}
	return nil, ErrStarting
}

// Await waits for the Plane until ctx ends.
func (r *Ref) Await(ctx context.Context) (*Plane, error) {
	if p := r.plane.Load(); p != nil {
		return p, nil
	}
	select {
	case <-r.set:
		return r.plane.Load(), nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// Own is ownership.Manager.Own. A broker without a Plane has never led anything.
func (r *Ref) Own(k assignment.Key) (epoch int32, leads bool) {
	if p := r.plane.Load(); p != nil {
		return p.Partitions.Own(k)
	}
	return -1, false
}

// CloseTopic waits for the Plane, and closes this broker's partitions of a deleted topic.
func (r *Ref) CloseTopic(ctx context.Context, id uuid.UUID) error {
	p, err := r.Await(ctx)
	if err != nil {
		return err
	}
	return p.Partitions.Abandon(ctx, id)
}

// DeleteOffsets waits for the Plane, and deletes the committed offsets of a deleted topic.
func (r *Ref) DeleteOffsets(ctx context.Context, topic string, id uuid.UUID) error {
	p, err := r.Await(ctx)
	if err != nil {
		return err
	}
	return p.Groups.DeleteTopic(ctx, topic, id)
}

// Snapshots returns the Plane's participant in snapshots, or ErrStarting.
func (r *Ref) Snapshots() (*snapshotpart.Participant, error) {
	p, err := r.Get()
	if err != nil {
		return nil, err
	}
	return p.Snapshots, nil
}
