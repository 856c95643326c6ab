package control

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster/snapshot"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
)

func (t *Term) snapshotOptions() snapshot.Options {
	return snapshot.Options{
		Config: t.Config, Stores: t.Stores, Assignments: t.assignments, Policies: t.policies, DataPlane: t.DataPlane,
		Topics: t.store, Peers: t.controller.node.PeerClient, RemoteOwner: t.RemoteOwner, Now: t.Now, Logger: t.Logger,
		Positions: t.positions(),
	}
}

func (t *Term) runSnapshots(ctx context.Context) {
	if _, err := t.DataPlane.Await(ctx); err == nil { // the coordinator partitions are known from then on
		t.snapshots.Run(ctx)
	}
}

// Snapshots are the snapshots of this term.
func (t *Term) Snapshots() *snapshot.Manager { return t.snapshots }

// Snapshots leads requests about snapshots to the current term.
type Snapshots struct{ controller *Controller }

// Snapshots changes and lists snapshots in the current term.
func (c *Controller) Snapshots() Snapshots { return Snapshots{c} }

// Change implements api.Snapshots.
func (s Snapshots) Change(ctx context.Context, change adminapi.SnapshotChange) error {
	term, err := s.controller.awaitTerm(ctx)
	if err != nil {
		return err
	}
	return term.snapshots.Change(ctx, change)
}

// List implements api.Snapshots.
func (s Snapshots) List(ctx context.Context, query adminapi.SnapshotQuery) (adminapi.SnapshotList, error) {
	term, err := s.controller.awaitTerm(ctx)
	if err != nil {
		return adminapi.SnapshotList{}, err
	}
	return term.snapshots.List(ctx, query)
}

// Clone implements api.Snapshots.
func (s Snapshots) Clone(ctx context.Context, request adminapi.CloneTopic, mayRead func(group string) bool) (adminapi.CloneState, error) {
	term, err := s.controller.awaitTerm(ctx)
	if err != nil {
		return adminapi.CloneState{}, err
	}
	return term.snapshots.Clone(ctx, request, mayRead)
}

// Known lists the snapshots and the damage that a scrub has found, from memory. Both are nil unless
// this broker is the active controller.
func (s Snapshots) Known() (*adminapi.SnapshotList, []snapshots.Damage) {
	s.controller.mu.Lock()
	term := s.controller.term
	s.controller.mu.Unlock()
	if term == nil {
		return nil, nil
	}
	return term.snapshots.Known(), term.snapshots.Damage()
}
