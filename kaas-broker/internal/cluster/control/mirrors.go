package control

import (
	"cmp"
	"context"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster/mirror"
)

func (t *Term) mirrorOptions() mirror.Options {
	return mirror.Options{
		ClusterID: cmp.Or(t.Config.AdvertisedClusterID, t.Stores.Cluster.ClusterID()), Assignments: t.assignments, Topics: t.store,
		Policy: t.Policies.Current, ChangePolicy: t.changePolicy, Settings: t.Settings.Values,
		ProducerIDs: t.Stores.Cluster, Brokers: t.brokers.Mirrors(), Dialer: t.SourceDialer, Logger: t.Logger,
		Authorization: t.Config.Authorization, Audit: t.Audit,
		StreamsEnabled: func() bool { return t.Config.Groups.Streams.Enabled },
	}
}

func (t *Term) runMirrors(ctx context.Context) {
	if _, err := t.DataPlane.Await(ctx); err == nil { // other brokers can be reached from then on
		t.mirrors.Run(ctx)
	}
}

func (t *Term) hasMirror(name string) bool {
	_, defined := t.policies.Current().Mirrors[name]
	return defined
}

// Mirrors are the mirrors of this term.
func (t *Term) Mirrors() *mirror.Manager { return t.mirrors }

// Mirrors leads requests about mirrors to the current term.
type Mirrors struct{ controller *Controller }

// Mirrors changes and describes mirrors in the current term.
func (c *Controller) Mirrors() Mirrors { return Mirrors{c} }

// Change implements api.Mirrors.
func (m Mirrors) Change(ctx context.Context, name string, keys map[string]string, validateOnly bool) error {
	term, err := m.controller.awaitTerm(ctx)
	if err != nil {
		return err
	}
	return term.mirrors.Change(ctx, name, keys, validateOnly)
}

// Describe implements api.Mirrors.
func (m Mirrors) Describe(ctx context.Context, query adminapi.MirrorQuery) ([]adminapi.MirrorStatus, error) {
	term, err := m.controller.awaitTerm(ctx)
	if err != nil {
		return nil, err
	}
	if query.Name == "" {
		return term.mirrors.Statuses(), nil
	}
	status, err := term.mirrors.Status(query.Name, query.Topics...)
	return []adminapi.MirrorStatus{status}, err
}

// Check implements api.Mirrors.
func (m Mirrors) Check(ctx context.Context, name string, askSource bool) ([]adminapi.Finding, error) {
	term, err := m.controller.awaitTerm(ctx)
	if err != nil {
		return nil, err
	}
	return term.mirrors.Check(ctx, name, askSource)
}

// LocalRecords implements api.Mirrors.
func (m Mirrors) LocalRecords(ctx context.Context, name, topicID string) ([]adminapi.LocalRecords, error) {
	term, err := m.controller.awaitTerm(ctx)
	if err != nil {
		return nil, err
	}
	return term.mirrors.LocalRecords(ctx, name, topicID)
}

// Inherited implements api.Mirrors.
func (m Mirrors) Inherited(ctx context.Context) (map[string]map[string]string, error) {
	term, err := m.controller.awaitTerm(ctx)
	if err != nil {
		return nil, err
	}
	all := map[string]map[string]string{}
	for _, row := range term.assignments.Current().Topics() {
		if settings := row.WithInherited(nil); row.HoldsName() && len(settings) > 0 {
			all[row.Name] = settings
		}
	}
	return all, nil
}

// Statuses describes all mirrors from memory. It is nil unless this broker is the active
// controller.
func (m Mirrors) Statuses() []adminapi.MirrorStatus {
	m.controller.mu.Lock()
	term := m.controller.term
	m.controller.mu.Unlock()
	if term == nil {
		return nil
	}
	return term.mirrors.Statuses()
}
