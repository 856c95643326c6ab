package control

import (
	"context"
	"reflect"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peercall"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/protection"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// protectionsInterval is the time between two attempts to store the protections.
const protectionsInterval = time.Second

// storeProtectionsAlone stores them before the first client is served, if no broker has to be asked.
func (t *Term) storeProtectionsAlone(ctx context.Context) {
	if !t.hasLivePeers() {
		t.storeProtections(ctx, nil)
		t.storeCleanupDefaults(ctx, t.Assignment().Brokers)
	}
}

// awaitProtections stores this broker's protections as soon as all live brokers have them. It returns
// when they are stored, or when ctx ends.
func (t *Term) awaitProtections(ctx context.Context) {
	for wait := time.Duration(0); retry.Sleep(ctx, wait) == nil; wait = protectionsInterval {
		stored := t.policies.Current().Protections
		if reflect.DeepEqual(stored, protection.Update(stored, t.Config, nil)) {
			return
		}
		t.storeProtections(ctx, t.peerProtections(ctx))
	}
}

// storeProtections is one change of the policy, which writes nothing if the record stays the same.
func (t *Term) storeProtections(ctx context.Context, others []policy.Protections) {
	stored := t.policies.Current().Protections
	next := protection.Update(stored, t.Config, others)
	if reflect.DeepEqual(stored, next) {
		return
	}
	_, err := t.policies.Change(ctx, func(p *policy.Policy) error {
		p.Protections = next
		return nil
	})
	if err != nil {
		t.Logger.Debug().Err(err).Msg("cannot store the cluster's protections; retrying")
	}
}

func (t *Term) hasLivePeers() bool {
	return slices.ContainsFunc(t.Assignment().Brokers, func(b assignment.Broker) bool {
		return b.ID != t.Config.BrokerID && b.State != assignment.Fenced
	})
}

// peerProtections takes a broker that does not answer for one without protections.
func (t *Term) peerProtections(ctx context.Context) (all []policy.Protections) {
	client := t.brokers.PeerClient()
	switch {
	case !t.hasLivePeers():
		return nil
	case client == nil:
		return []policy.Protections{{}}
	}
	for _, a := range protection.Method.CallAll(ctx, client, t.Config.BrokerID, t.Assignment().Brokers, peercall.None{}) {
		all = append(all, a.Value)
	}
	return all
}
